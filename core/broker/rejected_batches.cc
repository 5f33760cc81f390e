#include "core/broker/rejected_batches.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {
// The batch is not in the log, and its producer sends it again.
bool sent_again(ErrorCode code) {
  return code == ErrorCode::kNotLeaderOrFollower || code == ErrorCode::kUnknownTopicOrPartition ||
         code == ErrorCode::kNotEnoughReplicas || code == ErrorCode::kKafkaStorageError;
}

size_t refusal_bytes(const TopicPartition& tp) { return 96 + tp.topic.size(); }
}  // namespace

bool RejectedBatches::concerns(ErrorCode outcome) {
  return outcome == ErrorCode::kOutOfOrderSequenceNumber || sent_again(outcome);
}

bool RejectedBatches::note_batch(const TopicPartition& tp) {
  const auto found = rejected_.find(tp);
  if (found == rejected_.end()) return false;
  if (++found->second.later_batches < kUnansweredMax) return true;
  bytes_ -= refusal_bytes(tp);
  rejected_.erase(found);
  return false;
}

void RejectedBatches::forget_old() {
  std::erase_if(rejected_, [&](const auto& e) {
    if (requests_ - e.second.request < kSweepEvery) return false;
    bytes_ -= refusal_bytes(e.first);
    return true;
  });
}

ErrorCode RejectedBatches::settle(const TopicPartition& tp, ErrorCode outcome) {
  if (sent_again(outcome) && rejected_.insert_or_assign(tp, Rejection{outcome, requests_}).second)
    bytes_ += refusal_bytes(tp);
  const auto before = outcome == ErrorCode::kOutOfOrderSequenceNumber ? rejected_.find(tp) : rejected_.end();
  return before == rejected_.end() ? outcome : before->second.code;
}

}  // namespace kz::broker
