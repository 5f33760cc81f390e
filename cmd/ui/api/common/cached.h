// Cached shares one result among all requests for a short time, and one fetch among all requests that wait for it. It
// fetches only on demand.
#pragma once
#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "cmd/ui/api/common/api_error.h"
#include "core/base/executor.h"
#include "core/base/task.h"

namespace kz::cmd::ui {

template <class T>
using Shared = ApiResult<std::shared_ptr<const T>>;

// Owned by one executor and not thread-safe.
template <class T>
class Cached {
 public:
  Cached(Executor& executor, Duration max_age, std::function<Task<ApiResult<T>>()> fetch)
      : executor_(executor), max_age_(max_age), fetch_(std::move(fetch)) {}

  // Destroying the task does not cancel the fetch.
  Task<Shared<T>> get() {
    if (value_ && executor_.now().mono < expiry_) co_return *value_;
    Future<Shared<T>> result;
    waiting_.emplace_back(result.callback());
    if (waiting_.size() == 1) start_fetch();
    co_return co_await result;
  }

  // Discards the result. A fetch in progress starts again, because it may have seen the old state.
  void invalidate() {
    value_.reset();
    if (!waiting_.empty()) start_fetch();
  }

 private:
  static constexpr Duration kErrorAgeMax = ms(500);

  void start_fetch() {
    value_.reset();
    task_ = fetch_and_notify();
    task_.start();
  }

  Task<void> fetch_and_notify() {
    ApiResult<T> fetched = co_await fetch_();
    expiry_ = executor_.now().mono + (fetched ? max_age_ : std::min(max_age_, kErrorAgeMax));
    if (fetched) {
      value_.emplace(std::make_shared<const T>(std::move(*fetched)));
    } else {
      value_.emplace(std::unexpected(std::move(fetched.error())));
    }
    // Posted, because a resumed task may start the next fetch, which destroys this one.
    for (auto& waiter : waiting_) executor_.post([wake = std::move(waiter), value = *value_] { wake(value); });
    waiting_.clear();
  }

  Executor& executor_;
  const Duration max_age_;
  const std::function<Task<ApiResult<T>>()> fetch_;
  std::optional<Shared<T>> value_;
  TimePoint expiry_;
  std::vector<std::function<void(Shared<T>)>> waiting_;
  Task<void> task_;
};

}  // namespace kz::cmd::ui
