// CommittedOffsets: the offsets of one group, including the commits that have not taken effect yet.
// Source: GroupMetadata.scala @ 3.4.0; KIP-447 (stable offsets). Not thread-safe; its Group owns it.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/base/topic_partition.h"
#include "core/broker/coordinator_runtime/client_budget.h"

namespace kz::broker {

struct CommittedOffset {
  Offset offset = -1;
  LeaderEpoch leader_epoch = -1;
  std::string metadata;
  int64_t commit_ms = 0;
  int64_t expire_ms = -1;              // -1: use offsets.retention.minutes
  Offset batch = -1;                   // base offset of its batch in __consumer_offsets; the highest one wins
  ClientBudget::Reservation memory{};  // shared with the commits that replace it
  bool same_value(const CommittedOffset& o) const {
    return offset == o.offset && leader_epoch == o.leader_epoch && metadata == o.metadata && commit_ms == o.commit_ms &&
           expire_ms == o.expire_ms;
  }
};
using OffsetMap = std::map<TopicPartition, CommittedOffset>;
// The memory of one committed offset. It is rounded up, so that the length of the metadata can vary a little.
size_t committed_offset_bytes(const TopicPartition& tp, const CommittedOffset& value);

// A commit is prepared when its append to __consumer_offsets starts, and completed when the append has been replicated
// or has failed. `base` is the base offset of the appended batch.
class CommittedOffsets {
 public:
  // Identifies a transactional commit: the producer id and a sequence number.
  using TxnCommit = std::pair<int64_t, uint64_t>;

  // Sets the offsets that were loaded from the log. `pending_txn` has those of open transactions, by producer id.
  void initialize(OffsetMap offsets, std::map<int64_t, OffsetMap> pending_txn);
  // Charges the loaded offsets to `memory`.
  void charge_restored(ClientBudget& memory);

  void prepare_commit(const OffsetMap& offsets);
  void complete_commit(const OffsetMap& offsets, bool written, Offset base);
  // The offsets of a transactional commit take effect only when end_txn() commits the transaction.
  TxnCommit prepare_txn_commit(int64_t producer_id, const OffsetMap& offsets);
  void complete_txn_commit(TxnCommit commit, bool written, Offset base);
  void end_txn(int64_t producer_id, bool committed);

  // The offsets that are in effect.
  const OffsetMap& current() const { return offsets_; }
  bool has_pending(const TopicPartition& tp) const;
  bool has_txn(int64_t producer_id) const;  // written or in flight
  // Whether there are neither current nor pending offsets.
  bool empty() const { return offsets_.empty() && pending_.empty() && pending_txn_.empty() && staged_txn_.empty(); }

  // These three return the partitions whose current offset they removed. The first two also drop their pending commits.
  std::vector<TopicPartition> remove(const std::vector<TopicPartition>& partitions);
  std::vector<TopicPartition> remove_all();
  // Skips the partitions that have a non-transactional commit in flight.
  std::vector<TopicPartition> remove_expired(
      const std::function<bool(const TopicPartition&, const CommittedOffset&)>& expired);

 private:
  OffsetMap offsets_;
  OffsetMap pending_;                         // append in flight
  std::map<int64_t, OffsetMap> pending_txn_;  // written, and waiting for the transaction marker; by producer id
  // Transactional offsets whose append is in flight. They are kept apart from pending_txn_, so that a rejected append
  // from a fenced producer with the same id does not affect the offsets already written.
  std::map<TxnCommit, OffsetMap> staged_txn_;
  uint64_t staged_count_ = 0;
};

}  // namespace kz::broker
