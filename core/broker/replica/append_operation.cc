#include "core/broker/replica/append_operation.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

// Limit per request, which can hold a million batches. Beyond it, a batch reports only its first invalid record.
constexpr size_t kRequestRecordErrorsMax = 100'000;
constexpr int16_t kFirstProduceWithBatches = 3;

// Errors that ReplicaManager.appendToLocalLog does not count as failed produce requests.
bool is_expected_error(ErrorCode code) {
  return code == ErrorCode::kMessageTooLarge || code == ErrorCode::kRecordListTooLarge ||
         code == ErrorCode::kCorruptMessage || code == ErrorCode::kNotLeaderOrFollower ||
         code == ErrorCode::kUnknownTopicOrPartition || code == ErrorCode::kKafkaStorageError;
}

void record_append_metrics(TopicStats& traffic, int64_t bytes, bool converted, const AppendResult& result) {
  traffic.add(TopicMetric::kProduceRequests, 1);
  if (result) {
    traffic.add(TopicMetric::kBytesIn, bytes);
    if (result->first_offset < 0) return;
    const int64_t records = result->last_offset - result->first_offset + 1;
    traffic.add(TopicMetric::kMessagesIn, records);
    if (converted) traffic.add(TopicMetric::kProduceConversions, records);
    return;
  }
  if (result.error().code == ErrorCode::kMessageTooLarge) traffic.add(TopicMetric::kBytesRejected, bytes);
  if (!is_expected_error(result.error().code)) traffic.add(TopicMetric::kFailedProduceRequests, 1);
}

}  // namespace

AppendOperation::AppendOperation(Executor& executor, const AppendOptions& options, size_t count,
                                 ReplicaManager::AppendDone done, OnWait on_wait)
    : DelayedOperation(executor),
      options_(options),
      slots_(count),
      done_(std::move(done)),
      on_wait_(std::move(on_wait)) {}

bool AppendOperation::append(size_t index, std::shared_ptr<Partition> partition, LeaderEpoch epoch,
                             const AppendEntry& entry, Now now, CodecBudget& budget) {
  const auto bytes = static_cast<int64_t>(entry.records.size());
  Partition& target = *partition;
  slots_[index].partition = std::move(partition);
  slots_[index].epoch = epoch;
  outstanding_.fetch_add(1, std::memory_order_relaxed);
  auto self = std::static_pointer_cast<AppendOperation>(shared_from_this());
  const bool started =
      target.log().try_append_as_leader(entry.records, epoch, options_.origin, options_.produce_version, now, budget,
                                        entry.guard, [self = std::move(self), index, bytes](AppendResult result) {
                                          self->on_appended(index, bytes, std::move(result));
                                          self->release(false);
                                        });
  if (!started) outstanding_.fetch_sub(1, std::memory_order_relaxed);
  return started;
}

// Records the log's result for the entry at `index`, whose records have `bytes` bytes. It may run on any thread. The
// records are now in the leader's log, but the followers may not have them yet.
void AppendOperation::on_appended(size_t index, int64_t bytes, AppendResult result) {
  Slot& slot = slots_[index];
  AppendOutcome& out = slot.outcome;
  if (const auto& traffic = slot.partition->traffic()) {
    const bool converted =
        options_.origin == AppendOrigin::kClient && options_.produce_version < kFirstProduceWithBatches;
    record_append_metrics(*traffic, bytes, converted, result);
  }

  if (!result) {
    AppendFailure& failure = result.error();
    out.code = failure.code;
    out.message = std::move(failure.message);
    out.record_errors = std::move(failure.record_errors);
    if (!out.record_errors.empty() && record_errors_.fetch_add(out.record_errors.size()) >= kRequestRecordErrorsMax) {
      out.record_errors = std::vector{out.record_errors.front()};
    }
    // Like ReplicaManager.appendToLocalLog, report the log start offset only for record validation errors.
    if (out.code == ErrorCode::kInvalidRecord || out.code == ErrorCode::kInvalidTimestamp) {
      out.log_start_offset = slot.partition->log().log_start_offset();
    }
    return;
  }

  out.base_offset = result->first_offset;
  out.last_offset = result->last_offset;
  out.log_append_time_ms = result->log_append_time_ms;
  out.log_start_offset = result->log_start_offset;
  slot.end_offset = result->last_offset + 1;

  // Waiting fetches are woken by the bytes that they can now read. A duplicate adds none. A transaction marker can
  // expose a whole transaction, so it wakes them all.
  const int64_t visible_bytes = result->duplicate ? 0 : result->ended_txn ? kWakeAllBytes : bytes;
  const AppendProgress progress = slot.partition->after_append(slot.epoch, slot.end_offset, visible_bytes);

  // With acks=all, the slot keeps waiting unless the records are already committed or an error is certain.
  if (options_.acks != -1) return;
  if (progress.high_watermark < slot.end_offset && progress.code == ErrorCode::kNone) {
    slot.waiting = true;
  } else {
    out.code = progress.code;
  }
}

void AppendOperation::seal() { release(true); }

void AppendOperation::release(bool inline_call) {
  if (outstanding_.fetch_sub(1, std::memory_order_acq_rel) != 1) return;

  bool waiting = false;
  for (const Slot& slot : slots_) waiting = waiting || slot.waiting;
  if (!waiting) {
    finish();
    return;
  }

  // Some partitions wait for their followers. The wait must start on the executor. seal() runs there, but the callback
  // of an append may run on any thread.
  const auto wait = [this] {
    if (finished()) return;  // canceled
    // on_wait_ lets the Produce handler start the connection's next request, if that had to wait until all batches were
    // written. Only a successful append sets its slot's end_offset.
    if (on_wait_) on_wait_(std::ranges::all_of(slots_, [](const Slot& slot) { return slot.end_offset > 0; }));
    registered_ = true;
    TopicStats* traffic = nullptr;
    for (const Slot& slot : slots_) {
      if (!slot.waiting) continue;
      slot.partition->add_waiter(slot.end_offset, shared_from_this());
      traffic = slot.partition->traffic().get();
    }
    count_as_waiting(traffic ? &traffic->all() : nullptr, TopicMetric::kDelayedProduces);
    start(options_.timeout);  // checks at once, so a commit before add_waiter() is not missed
  };
  if (inline_call) {
    wait();
  } else {
    executor().post([wait, self = shared_from_this()] { wait(); });
  }
}

bool AppendOperation::try_complete(bool timed_out) {
  bool all = true;
  for (Slot& slot : slots_) {
    if (!slot.waiting) continue;
    KZ_ASSERT(options_.acks == -1 && slot.partition);

    // committed() returns an error, true for committed records, or false while the followers still lack them.
    const auto committed = slot.partition->committed(slot.epoch, slot.end_offset);
    if (committed && !*committed && !timed_out) {
      all = false;
      continue;
    }
    if (!committed) slot.outcome.code = committed.error();
    if (committed && !*committed) slot.outcome.code = ErrorCode::kRequestTimedOut;
    slot.waiting = false;
  }

  if (all) finish();
  return all;
}

void AppendOperation::unregister() {
  if (!registered_) return;  // other threads may still be writing the slots
  for (const Slot& slot : slots_) {
    if (slot.partition) slot.partition->remove_waiter(slot.end_offset, this);
  }
}

void AppendOperation::finish() {
  std::vector<AppendOutcome> outcomes;
  outcomes.reserve(slots_.size());
  for (Slot& slot : slots_) {
    KZ_ASSERT_MSG(!slot.waiting, "no response is sent while a partition waits for replication");
    outcomes.push_back(std::move(slot.outcome));
  }
  done_(std::move(outcomes));
}

}  // namespace kz::broker
