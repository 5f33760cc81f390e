// FlushPolicy decides when queued transactions are written and synced: immediately, unless flushDelay allows a batch to
// build up. Source: SyncRequestProcessor.run, shouldFlush, getRemainingDelay @ 3.8.0. Immutable.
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

  // Returns when to flush `waiting` transactions, the last of which arrived at `newest`. That is flushDelay after the
  // last flush, or earlier if the queue goes idle. A full batch is due immediately.
  TimePoint due(size_t waiting, TimePoint newest, TimePoint last_flush) const {
    if (delay_ == Duration{} || waiting >= batch_max()) return newest;
    return std::min(newest + idle_, std::max(newest, last_flush + delay_));
  }
  // The maximum number of transactions in one batch.
  size_t batch_max() const { return batch_max_ == 0 ? SIZE_MAX : batch_max_; }

 private:
  Duration delay_;
  Duration idle_;  // maxWriteQueuePollTime
  size_t batch_max_;
};

}  // namespace kz::zk
