// Committed offsets of a group. Source: GroupMetadata.scala, GroupCoordinator.validateOffsetCommit @ 3.4.0; KIP-211
// (expiry), KIP-447 (stable offsets).
#include <algorithm>

#include "core/broker/group/group.h"

namespace kz::broker {

using kafka::ErrorCode;

size_t committed_offset_bytes(const TopicPartition& tp, const CommittedOffset& value) {
  constexpr size_t kEntryBytes = 256, kMetadataStepBytes = 64;
  return kEntryBytes + tp.topic.size() + (value.metadata.size() / kMetadataStepBytes + 1) * kMetadataStepBytes;
}

ErrorCode Group::check_commit(const std::string& member_id, const std::optional<std::string>& instance_id,
                              int32_t generation, Now now) {
  if (is(GroupState::kDead)) return ErrorCode::kCoordinatorNotAvailable;
  if (generation < 0 && is(GroupState::kEmpty)) return ErrorCode::kNone;  // admin client or standalone consumer
  if (generation >= 0 || !member_id.empty() || instance_id) {
    if (const ErrorCode code = check_member(member_id, instance_id); code != ErrorCode::kNone) return code;
    if (generation != generation_) return ErrorCode::kIllegalGeneration;
  } else if (!is(GroupState::kEmpty)) {
    return ErrorCode::kUnknownMemberId;
  }
  switch (state_) {
    case GroupState::kStable:
    case GroupState::kPreparingRebalance:
      restart_session(members_.at(member_id), now);
      return ErrorCode::kNone;
    case GroupState::kCompletingRebalance:
      return ErrorCode::kRebalanceInProgress;
    case GroupState::kEmpty:
    case GroupState::kDead:
      break;
  }
  return ErrorCode::kNone;
}

void Group::commit(OffsetMap offsets, CommitDone done) {
  for (const auto& [tp, value] : offsets) pending_[tp] = value;
  GroupAppend append;
  append.offsets = offsets;
  append.done = [offsets = std::move(offsets), d = std::move(done)](Group* group, ErrorCode error, Offset base, Now,
                                                                    GroupEffects& out) mutable {
    OffsetCodes codes;
    for (auto& [tp, value] : offsets) {
      codes[tp] = error;
      if (group->is(GroupState::kDead)) continue;
      const auto staged = group->pending_.find(tp);
      const bool ours = staged != group->pending_.end() && staged->second.same_value(value);
      if (error == ErrorCode::kNone && staged != group->pending_.end()) {
        // Appends can complete out of log order.
        CommittedOffset& stored = group->offsets_[tp];
        if (stored.batch < base) {
          stored = value;
          stored.batch = base;
        }
      }
      if (ours) group->pending_.erase(staged);
    }
    out.calls.push_back([e = std::move(d), c = std::move(codes)]() mutable { e(std::move(c)); });
  };
  outbox_.push_back(std::move(append));
}

ErrorCode Group::check_commit_in_txn(const std::string& member_id, const std::optional<std::string>& instance_id,
                                     int32_t generation) const {
  if (is(GroupState::kDead)) return ErrorCode::kCoordinatorNotAvailable;
  if (generation < 0 && (is(GroupState::kEmpty) || (member_id.empty() && !instance_id))) return ErrorCode::kNone;
  if (const ErrorCode code = check_member(member_id, instance_id); code != ErrorCode::kNone) return code;
  return generation == generation_ ? ErrorCode::kNone : ErrorCode::kIllegalGeneration;
}

void Group::commit_in_txn(VerifiedProducer producer, OffsetMap offsets, CommitDone done) {
  const std::pair key(producer.id, ++staged_count_);
  staged_txn_[key] = offsets;
  GroupAppend append;
  append.producer = producer;
  append.offsets = offsets;
  append.done = [key, offsets = std::move(offsets), d = std::move(done)](Group* group, ErrorCode error, Offset base,
                                                                         Now, GroupEffects& out) mutable {
    OffsetCodes codes;
    for (const auto& [tp, value] : offsets) codes[tp] = error;
    auto staged = group->staged_txn_.extract(key);  // empty if the transaction has ended in the meantime
    if (error == ErrorCode::kNone && !staged.empty()) {
      for (auto& [tp, value] : staged.mapped()) {
        CommittedOffset& pending = group->pending_txn_[key.first][tp];
        if (pending.batch >= base) continue;
        pending = std::move(value);
        pending.batch = base;
      }
    }
    out.calls.push_back([e = std::move(d), c = std::move(codes)]() mutable { e(std::move(c)); });
  };
  outbox_.push_back(std::move(append));
}

void Group::end_txn(int64_t producer_id, bool committed) {
  // A producer commits only after its offsets were acknowledged, so it has abandoned any appends still in flight.
  std::erase_if(staged_txn_, [&](const auto& s) { return s.first.first == producer_id; });
  const auto pending = pending_txn_.extract(producer_id);
  if (!committed || pending.empty()) return;
  for (auto& [tp, value] : pending.mapped()) {
    CommittedOffset& stored = offsets_[tp];
    if (stored.batch < value.batch) stored = std::move(value);
  }
}

bool Group::has_pending_offset(const TopicPartition& tp) const {
  const auto holds = [&](const auto& p) { return p.second.contains(tp); };
  return pending_.contains(tp) || std::ranges::any_of(pending_txn_, holds) || std::ranges::any_of(staged_txn_, holds);
}

bool Group::has_txn_offsets(int64_t producer_id) const {
  const auto staged = staged_txn_.lower_bound({producer_id, 0});
  return pending_txn_.contains(producer_id) || (staged != staged_txn_.end() && staged->first.first == producer_id);
}

void Group::initialize_offsets(OffsetMap offsets, std::map<int64_t, OffsetMap> pending_txn) {
  offsets_ = std::move(offsets);
  pending_txn_ = std::move(pending_txn);
}

std::vector<TopicPartition> Group::remove_expired(int64_t now_ms, int64_t retention_ms) {
  const bool simple = protocol_type_.empty();
  const bool consumers = consumer_group() && subscribed_ && is(GroupState::kStable);
  std::vector<TopicPartition> out;
  if (!simple && !is(GroupState::kEmpty) && !consumers) return out;
  for (const auto& [tp, value] : offsets_) {
    if (pending_.contains(tp)) continue;
    if ((consumers || consumer_protocol_) && subscribed_to(tp.topic)) continue;
    // For a group that uses group management, retention starts when the group becomes empty.
    const bool by_state = !simple && is(GroupState::kEmpty) && state_since_ms_ >= 0;
    const int64_t since = by_state ? state_since_ms_ : value.commit_ms;
    const bool expired = value.expire_ms >= 0 ? now_ms >= value.expire_ms : since <= now_ms - retention_ms;
    if (expired) out.push_back(tp);
  }
  for (const TopicPartition& tp : out) offsets_.erase(tp);
  return out;
}

std::vector<TopicPartition> Group::remove_offsets(const std::vector<TopicPartition>& partitions) {
  std::vector<TopicPartition> out;
  for (const TopicPartition& tp : partitions) {
    pending_.erase(tp);
    for (auto& [producer, pending] : pending_txn_) pending.erase(tp);
    for (auto& [key, staged] : staged_txn_) staged.erase(tp);
    if (offsets_.erase(tp) > 0) out.push_back(tp);
  }
  std::erase_if(pending_txn_, [](const auto& p) { return p.second.empty(); });
  return out;
}

std::vector<TopicPartition> Group::remove_all_offsets() {
  std::vector<TopicPartition> all;
  for (const auto& [tp, value] : offsets_) all.push_back(tp);
  return remove_offsets(all);
}

}  // namespace kz::broker
