// await: the steps of a composition's start and stop run on one executor, while the machines that they ask live on
// reactors of their own. This waits for one such answer without holding a thread.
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
  Awaited(Executor& home, std::function<void(std::optional<T>)> answer, std::function<bool()> give_up)
      : home_(&home), answer_(std::move(answer)), give_up_(std::move(give_up)) {}

  // Home executor.
  void wait(TimePoint until) {
    const TimePoint now = home_->now().mono;
    if (now >= until || (give_up_ && give_up_())) return finish(std::nullopt);
    const TimePoint next = give_up_ ? std::min(until, now + ms(50)) : until;
    timer_ = home_->at(next, [self = this->shared_from_this(), until] { self->wait(until); });
  }
  // Any thread. What comes after the end of the wait, perhaps after that of its executor, is dropped.
  void came(T value) {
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
    answer_(std::move(value));
  }

  std::mutex mutex_;
  Executor* home_;  // null: the wait is over
  const std::function<void(std::optional<T>)> answer_;
  const std::function<bool()> give_up_;
  TimerId timer_ = 0;
};

// Runs begin(done) on the reactor; the answer is what `done` was called with, on any thread, or nothing after `limit`
// or soon after give_up() is true. Called, and answered, on `home`.
template <class T, class F>
Future<std::optional<T>> await(Executor& home, net::Reactor& reactor, Duration limit, F begin,
                               std::function<bool()> give_up = {}) {
  Future<std::optional<T>> answer;
  const auto awaited = std::make_shared<Awaited<T>>(home, answer.callback(), std::move(give_up));
  awaited->wait(home.now().mono + limit);
  reactor.post([awaited, begin = std::move(begin)]() mutable {
    begin([awaited](T value) { awaited->came(std::move(value)); });
  });
  return answer;
}

}  // namespace kz::server
