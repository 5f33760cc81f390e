// await() waits for a result from another reactor without blocking a thread. A server's startup and shutdown steps use
// it, because they run on one executor while the components run on their own reactors.
#pragma once
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "core/base/task.h"
#include "core/base/time.h"
#include "net/reactor.h"

namespace kz::server {

template <class T>
class Awaited : public std::enable_shared_from_this<Awaited<T>> {
 public:
  Awaited(Executor& home, std::function<void(std::optional<T>)> on_result, std::function<bool()> should_cancel)
      : home_(&home), on_result_(std::move(on_result)), should_cancel_(std::move(should_cancel)) {}

  // Runs on the home executor.
  void wait(TimePoint until) {
    const TimePoint now = home_->now().mono;
    if (now >= until || (should_cancel_ && should_cancel_())) return finish(std::nullopt);
    const TimePoint next = should_cancel_ ? std::min(until, now + ms(50)) : until;
    timer_ = home_->at(next, [self = this->shared_from_this(), until] { self->wait(until); });
  }
  // Any thread may call this. A value that arrives after the wait has ended is dropped, as the executor may be gone.
  void deliver(T value) {
    std::lock_guard lock(mutex_);
    if (home_ == nullptr) return;
    home_->post(
        [self = this->shared_from_this(), value = std::move(value)]() mutable { self->finish(std::move(value)); });
  }

 private:
  void finish(std::optional<T> value) {
    {
      std::lock_guard lock(mutex_);
      if (home_ == nullptr) return;
      home_->cancel(timer_);
      home_ = nullptr;
    }
    on_result_(std::move(value));
  }

  std::mutex mutex_;
  Executor* home_;  // null after the wait has ended
  const std::function<void(std::optional<T>)> on_result_;
  const std::function<bool()> should_cancel_;
  TimerId timer_ = 0;
};

// Runs begin(done) on `reactor` and yields the value passed to `done`, which any thread may call. Yields nullopt after
// `limit`, or soon after should_cancel() returns true. Call it on `home`; it also completes there.
template <class T, class F>
Future<std::optional<T>> await(Executor& home, net::Reactor& reactor, Duration limit, F begin,
                               std::function<bool()> should_cancel = {}) {
  Future<std::optional<T>> future;
  const auto awaited = std::make_shared<Awaited<T>>(home, future.callback(), std::move(should_cancel));
  awaited->wait(home.now().mono + limit);
  reactor.post([awaited, begin = std::move(begin)]() mutable {
    begin([awaited](T value) { awaited->deliver(std::move(value)); });
  });
  return future;
}

}  // namespace kz::server
