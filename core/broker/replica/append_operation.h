// One produce request's appends: gathers the outcomes of its partitions and, for acks=all, waits until they are
// committed. Source: DelayedProduce.scala @ 3.4.0.
#pragma once
#include <atomic>
#include <memory>
#include <vector>

#include "core/broker/replica/delayed.h"
#include "core/broker/replica/partition.h"
#include "core/broker/replica/replica_manager.h"

namespace kz::broker {

// Lives from the request to its answer. Slots are written by the thread that finishes each append; the last one, by an
// atomic count, goes on.
class AppendOperation final : public DelayedOperation {
 public:
  // Called on the executor when the wait for replicas begins. all_written: every entry is in its log.
  using OnWait = std::move_only_function<void(bool all_written)>;

  AppendOperation(Executor& executor, const AppendOptions& options, size_t count, ReplicaManager::AppendDone done,
                  OnWait on_wait = {});

  const AppendOptions& options() const { return options_; }

  void refuse(size_t index, kafka::ErrorCode code) { slots_[index].outcome.code = code; }
  // Starts the append of one entry. All starts come before seal(), from one thread at a time. False: the budget is too
  // small, and nothing was started.
  bool append(size_t index, std::shared_ptr<Partition> partition, LeaderEpoch epoch, Slice records, Now now,
              CodecBudget& budget);
  // Executor thread. Everything is started; answers now if all is done.
  void seal();

 private:
  struct Slot {
    std::shared_ptr<Partition> partition;  // null: refused
    AppendOutcome outcome;
    Offset end_offset = 0;
    LeaderEpoch epoch = -1;
    bool waiting = false;
  };
  void on_appended(size_t index, int64_t bytes, AppendResult result);
  void release(bool inline_call);
  void finish();
  bool try_complete(bool timed_out) override;
  void unregister() override;

  const AppendOptions options_;
  std::vector<Slot> slots_;
  ReplicaManager::AppendDone done_;
  OnWait on_wait_;
  std::atomic<size_t> record_errors_{0};
  std::atomic<size_t> outstanding_{1};  // appends in flight, and one for the starter
};

}  // namespace kz::broker
