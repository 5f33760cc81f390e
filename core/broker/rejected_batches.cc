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

bool RefusedBatches::concerns(ErrorCode outcome) {
  return outcome == ErrorCode::kOutOfOrderSequenceNumber || sent_again(outcome);
}

bool RefusedBatches::note_batch(const TopicPartition& tp) {
  const auto found = refused_.find(tp);
  if (found == refused_.end()) return false;
  if (++found->second.later_batches < kUnansweredMax) return true;
  bytes_ -= refusal_bytes(tp);
  refused_.erase(found);
  return false;
}

void RefusedBatches::forget_old() {
  std::erase_if(refused_, [&](const auto& e) {
    if (requests_ - e.second.request < kSweepEvery) return false;
    bytes_ -= refusal_bytes(e.first);
    return true;
  });
}

ErrorCode RefusedBatches::settle(const TopicPartition& tp, ErrorCode outcome) {
  if (sent_again(outcome) && refused_.insert_or_assign(tp, Refusal{outcome, requests_}).second)
    bytes_ += refusal_bytes(tp);
  const auto before = outcome == ErrorCode::kOutOfOrderSequenceNumber ? refused_.find(tp) : refused_.end();
  return before == refused_.end() ? outcome : before->second.code;
}

}  // namespace kz::broker
