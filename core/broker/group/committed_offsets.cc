#include "core/broker/group/committed_offsets.h"

#include <algorithm>
#include <set>

namespace kz::broker {

size_t committed_offset_bytes(const TopicPartition& tp, const CommittedOffset& value) {
  constexpr size_t kEntryBytes = 256, kMetadataStepBytes = 64;
  return kEntryBytes + tp.topic.size() + (value.metadata.size() / kMetadataStepBytes + 1) * kMetadataStepBytes;
}

void CommittedOffsets::initialize(OffsetMap offsets, std::map<int64_t, OffsetMap> pending_txn) {
  offsets_ = std::move(offsets);
  pending_txn_ = std::move(pending_txn);
}

void CommittedOffsets::charge_restored(ClientBudget& memory) {
  const auto charge = [&](OffsetMap& offsets) {
    for (auto& [tp, value] : offsets) value.memory = memory.restore(committed_offset_bytes(tp, value));
  };
  charge(offsets_);
  for (auto& [producer, pending] : pending_txn_) charge(pending);
}

CommittedOffsets::Commit CommittedOffsets::prepare_commit(std::optional<int64_t> producer_id,
                                                          const OffsetMap& offsets) {
  const Commit commit(producer_id, ++commit_count_);
  in_flight_[commit] = offsets;
  return commit;
}

void CommittedOffsets::complete_commit(Commit commit, bool written, Offset base) {
  const auto completed = in_flight_.extract(commit);  // empty if its transaction has ended in the meantime
  if (!written || completed.empty()) return;
  for (auto& [tp, value] : completed.mapped()) {
    CommittedOffset& stored = commit.first ? pending_txn_[*commit.first][tp] : offsets_[tp];
    if (stored.batch >= base) continue;  // appends can complete out of log order
    stored = std::move(value);
    stored.batch = base;
  }
}

void CommittedOffsets::end_txn(int64_t producer_id, bool committed) {
  // A producer commits only after its offsets were acknowledged, so it has abandoned any appends still in flight.
  std::erase_if(in_flight_, [&](const auto& s) { return s.first.first == producer_id; });
  const auto pending = pending_txn_.extract(producer_id);
  if (!committed || pending.empty()) return;
  for (auto& [tp, value] : pending.mapped()) {
    CommittedOffset& stored = offsets_[tp];
    if (stored.batch < value.batch) stored = std::move(value);
  }
}

bool CommittedOffsets::has_pending(const TopicPartition& tp) const {
  const auto holds = [&](const auto& p) { return p.second.contains(tp); };
  return std::ranges::any_of(pending_txn_, holds) || std::ranges::any_of(in_flight_, holds);
}

bool CommittedOffsets::has_txn(int64_t producer_id) const {
  const auto next = in_flight_.lower_bound(Commit(producer_id, 0));
  return pending_txn_.contains(producer_id) || (next != in_flight_.end() && next->first.first == producer_id);
}

std::vector<TopicPartition> CommittedOffsets::remove_if(const std::function<bool(const TopicPartition&)>& selected) {
  std::set<TopicPartition> removed;
  const auto remove_from = [&](OffsetMap& offsets) {
    std::erase_if(offsets, [&](const auto& entry) {
      if (!selected(entry.first)) return false;
      removed.insert(entry.first);
      return true;
    });
  };
  remove_from(offsets_);
  for (auto& [producer, offsets] : pending_txn_) remove_from(offsets);
  for (auto& [commit, offsets] : in_flight_) remove_from(offsets);
  std::erase_if(pending_txn_, [](const auto& p) { return p.second.empty(); });
  return {removed.begin(), removed.end()};
}

std::vector<TopicPartition> CommittedOffsets::remove_expired(
    const std::function<bool(const TopicPartition&, const CommittedOffset&)>& expired) {
  std::vector<TopicPartition> out;
  for (const auto& [tp, value] : offsets_) {
    if (expired(tp, value) && !has_pending(tp)) out.push_back(tp);
  }
  for (const TopicPartition& tp : out) offsets_.erase(tp);
  return out;
}

}  // namespace kz::broker
