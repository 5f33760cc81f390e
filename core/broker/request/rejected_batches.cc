#include "core/broker/request/rejected_batches.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {
// Whether the batch was not appended and the producer will retry it.
bool is_retried(ErrorCode code) {
  return code == ErrorCode::kNotLeaderOrFollower || code == ErrorCode::kUnknownTopicOrPartition ||
         code == ErrorCode::kNotEnoughReplicas || code == ErrorCode::kKafkaStorageError;
}

size_t rejection_bytes(const TopicPartition& tp) { return 96 + tp.topic.size(); }
}  // namespace

bool RejectedBatches::is_tracked(ErrorCode outcome) {
  return outcome == ErrorCode::kOutOfOrderSequenceNumber || is_retried(outcome);
}

bool RejectedBatches::note_batch(const TopicPartition& tp, int32_t first_sequence) {
  const auto found = rejected_.find(tp);
  if (found == rejected_.end()) return false;
  Rejection& rejection = found->second;
  // The producer has gone back to retry an earlier batch, and may pipeline the others behind it again.
  const bool went_back = first_sequence < rejection.lowest_sequence;
  if (went_back || rejection.lowest_sequence < 0) rejection.lowest_sequence = first_sequence;
  rejection.later_batches = went_back ? 0 : rejection.later_batches + 1;
  if (rejection.later_batches < kInFlightBatchesMax) return true;
  bytes_ -= rejection_bytes(tp);
  rejected_.erase(found);
  return false;
}

void RejectedBatches::remove_stale() {
  std::erase_if(rejected_, [&](const auto& e) {
    if (requests_ - e.second.request < kSweepEvery) return false;
    bytes_ -= rejection_bytes(e.first);
    return true;
  });
}

ErrorCode RejectedBatches::resolve_error(const TopicPartition& tp, ErrorCode outcome) {
  if (is_retried(outcome) && rejected_.insert_or_assign(tp, Rejection{outcome, requests_}).second)
    bytes_ += rejection_bytes(tp);

  const auto before = outcome == ErrorCode::kOutOfOrderSequenceNumber ? rejected_.find(tp) : rejected_.end();
  return before == rejected_.end() ? outcome : before->second.code;
}

}  // namespace kz::broker
