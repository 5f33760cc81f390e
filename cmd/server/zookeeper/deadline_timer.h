// DeadlineTimer wakes a state machine no later than its deadline. All calls on the executor's thread.
#pragma once
#include <utility>

#include "core/base/executor.h"

namespace kz::server {

class DeadlineTimer {
 public:
  DeadlineTimer(Executor& executor, std::function<void()> on_due) : executor_(executor), on_due_(std::move(on_due)) {}

  // Keeps an earlier timer, because a spurious wake-up is cheaper than canceling the timer each time.
  void arm(TimePoint due) {
    if (due >= due_) return;
    cancel();
    due_ = due;
    timer_ = executor_.at(due, [this] {
      due_ = TimePoint::max();
      timer_ = 0;
      on_due_();
    });
  }
  // Call it before destruction.
  void cancel() {
    executor_.cancel(std::exchange(timer_, 0));
    due_ = TimePoint::max();
  }

 private:
  Executor& executor_;
  std::function<void()> on_due_;
  TimerId timer_ = 0;
  TimePoint due_ = TimePoint::max();
};

}  // namespace kz::server
