// CommittedOffsets: the offsets of one group, including the commits that have not taken effect yet.
// Source: GroupMetadata.scala @ 3.4.0; KIP-447 (stable offsets). Not thread-safe; its Group owns it.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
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
};
using OffsetMap = std::map<TopicPartition, CommittedOffset>;
// The memory of one committed offset. It is rounded up, so that the length of the metadata can vary a little.
size_t committed_offset_bytes(const TopicPartition& tp, const CommittedOffset& value);

// A commit is prepared when its append to __consumer_offsets starts, and completed when the append has been replicated
// or has failed. `base` is the base offset of the appended batch.
class CommittedOffsets {
 public:
  // Identifies a commit in flight: the producer id, if it is transactional, and a sequence number.
  using Commit = std::pair<std::optional<int64_t>, uint64_t>;

  // Sets the offsets that were loaded from the log. `pending_txn` has those of open transactions, by producer id.
  void initialize(OffsetMap offsets, std::map<int64_t, OffsetMap> pending_txn);
  // Charges the loaded offsets to `memory`.
  void charge_restored(ClientBudget& memory);

  // The offsets of a transactional commit take effect only when end_txn() commits the transaction.
  Commit prepare_commit(std::optional<int64_t> producer_id, const OffsetMap& offsets);
  void complete_commit(Commit commit, bool written, Offset base);
  void end_txn(int64_t producer_id, bool committed);

  // The offsets that are in effect.
  const OffsetMap& current() const { return offsets_; }
  bool has_pending(const TopicPartition& tp) const;
  bool has_txn(int64_t producer_id) const;  // written or in flight
  // Whether there are neither current nor pending offsets.
  bool empty() const { return offsets_.empty() && pending_txn_.empty() && in_flight_.empty(); }

  // Both return the partitions from which they removed an offset. Each of those needs a tombstone, which deletes all
  // earlier commits of its partition, including those of open transactions. So remove_if() also drops the pending
  // commits, and remove_expired() skips the partitions that have one.
  std::vector<TopicPartition> remove_if(const std::function<bool(const TopicPartition&)>& selected);
  std::vector<TopicPartition> remove_expired(
      const std::function<bool(const TopicPartition&, const CommittedOffset&)>& expired);

 private:
  OffsetMap offsets_;
  std::map<int64_t, OffsetMap> pending_txn_;  // written, and waiting for the transaction marker; by producer id
  // The commits whose append is in flight. They are kept apart, so that a rejected append affects no other commit.
  std::map<Commit, OffsetMap> in_flight_;
  uint64_t commit_count_ = 0;
};

}  // namespace kz::broker
