// FlushPolicy: when transactions that wait for the disk are written and synced. At once, unless flushDelay lets more of
// them gather. Source: SyncRequestProcessor.run, shouldFlush, getRemainingDelay @ 3.8.0. Immutable.
#pragma once
#include <algorithm>

#include "core/base/time.h"
#include "core/zk/config/config.h"

namespace kz::zk {

class FlushPolicy {
 public:
  explicit FlushPolicy(const ZooConfig& config)
      : delay_(ms(config.flush_delay_ms)),
        idle_(ms(config.max_write_queue_poll_ms)),
        batch_max_(static_cast<size_t>(config.max_batch_size)) {}

  // When `waiting` transactions are due, the newest of which came at `newest`: flushDelay after the last flush, sooner
  // when no more of them come. What is full is due at once.
  TimePoint due(size_t waiting, TimePoint newest, TimePoint last_flush) const {
    if (delay_ == Duration{} || waiting >= batch_max()) return newest;
    return std::min(newest + idle_, std::max(newest, last_flush + delay_));
  }
  // How many are written and synced together.
  size_t batch_max() const { return batch_max_ == 0 ? SIZE_MAX : batch_max_; }

 private:
  Duration delay_;
  Duration idle_;  // maxWriteQueuePollTime
  size_t batch_max_;
};

}  // namespace kz::zk
