#include "core/broker/replica/delayed_operation.h"

#include <utility>

namespace kz::broker {

void DelayedOperation::wake(int64_t appended_bytes) {
  if (appended_bytes > 0) {
    const int64_t total = arrived_bytes_.fetch_add(appended_bytes) + appended_bytes;
    if (total < wanted_bytes_.load()) return;
  }
  if (posted_.exchange(true)) return;
  executor_.post([self = shared_from_this()] {
    self->posted_.store(false);
    self->check(false);
  });
}

void DelayedOperation::start(Duration timeout) {
  check(false);
  if (!finished_) set_timer(timeout);
}

void DelayedOperation::set_timer(Duration timeout) {
  timer_ = executor_.after(timeout, [self = shared_from_this()] {
    self->timer_ = 0;
    self->check(true);
  });
}

void DelayedOperation::count_as_waiting(BrokerTopicStats* stats, TopicMetric gauge) {
  stats_ = stats;
  gauge_ = gauge;
  if (stats_ != nullptr) stats_->add(gauge_, 1);
}

void DelayedOperation::end_wait() {
  finished_ = true;
  executor_.cancel(std::exchange(timer_, 0));
  if (stats_ != nullptr) stats_->add(gauge_, -1);
  unregister();
}

void DelayedOperation::cancel() {
  if (!finished_) end_wait();
}

void DelayedOperation::check(bool timed_out) {
  if (finished_) return;
  do {
    arrived_bytes_.store(0);
    if (try_complete(std::exchange(timed_out, false))) return end_wait();
    // An append between the check and set_wanted_bytes() was compared with the old threshold, so it may not have posted
    // a check.
  } while (arrived_bytes_.load() >= wanted_bytes_.load());
}

}  // namespace kz::broker
