// Base class of the operations that wait for a partition to change: long-poll fetches, acks=all produce requests and
// DeleteRecords. There is no central purgatory; partitions wake operations directly, or through a fetch session.
// The rule that loses no wake-up: register with the partitions first, then check again. An operation completes once, on
// its own executor. Source: DelayedOperation.scala @ 3.4.0.
#pragma once
#include <atomic>
#include <cstdint>
#include <memory>

#include "core/base/executor.h"
#include "core/broker/metrics/broker_topic_stats.h"

namespace kz::broker {

// wake() may be called from any thread, repeatedly, and even after completion. It only posts a check to the executor,
// and at most one at a time. A busy partition therefore costs a waiting consumer one check per reactor iteration.
class DelayedOperation : public std::enable_shared_from_this<DelayedOperation> {
 public:
  explicit DelayedOperation(Executor& executor) : executor_(executor) {}
  virtual ~DelayedOperation() = default;
  DelayedOperation(const DelayedOperation&) = delete;
  DelayedOperation& operator=(const DelayedOperation&) = delete;

  // appended_bytes: upper bound on the bytes that became readable. 0 forces a check (for a change of leadership or log
  // start offset, or a deletion). Called from any thread, under the partition's lock.
  void wake(int64_t appended_bytes);

  // Tries to complete, then starts the timer. Register the operation with its partitions first. Call on the executor.
  void start(Duration timeout);
  // Drops the operation without completing it, because its connection was closed. Call on the executor.
  void cancel();
  // Completes an operation that only waits for more data. One that waits for replication keeps waiting. Executor
  // thread.
  virtual void force_complete() {}
  bool finished() const { return finished_; }
  Executor& executor() const { return executor_; }

 protected:
  // Returns true if the operation has responded. timed_out: respond with the data available now. Called on the
  // executor.
  virtual bool try_complete(bool timed_out) = 0;
  // Removes the operation from its partitions. Called once on the executor, after completion or cancellation.
  virtual void unregister() = 0;
  // Sets how many bytes must be appended before wake() posts a check. try_complete() updates it.
  void set_wanted_bytes(int64_t bytes) { wanted_bytes_.store(bytes < 1 ? 1 : bytes); }
  void check(bool timed_out);
  // For a try_complete() that keeps waiting after its timeout.
  void set_timer(Duration timeout);
  // Counts the operation in `gauge` until it ends. `stats` may be null, and must live that long. Call it before
  // start().
  void count_as_waiting(BrokerTopicStats* stats, TopicMetric gauge);

 private:
  void end_wait();

  Executor& executor_;
  std::atomic<bool> posted_{false};
  std::atomic<int64_t> wanted_bytes_{1};
  std::atomic<int64_t> arrived_bytes_{0};
  TimerId timer_ = 0;
  bool finished_ = false;
  TopicMetric gauge_{};
  BrokerTopicStats* stats_ = nullptr;
};

}  // namespace kz::broker
