// Tracks the records that a leader's high watermark has passed, and checks the replication invariants:
// - a committed record is never lost or changed, and every later leader has it;
// - replicas agree below their high watermarks, and a follower's high watermark covers only committed records;
// - each leader epoch has one leader.
// Keeps the first violation. Single-threaded.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "core/base/topic_partition.h"
#include "core/kafka/record/batch.h"

namespace kz::sim {

class Committed {
 public:
  // Reports that `broker` became the leader with log end offset `log_end`.
  void leads(BrokerId broker, const TopicPartition& tp, LeaderEpoch epoch, Offset log_end);
  // Reports that `broker` has `batch` below its high watermark. With `cleaned`, compaction may have removed records
  // from the batch, or whole batches before it.
  void holds(BrokerId broker, bool leader, const TopicPartition& tp, Bytes batch, bool cleaned);

  // Optional. Called for each batch that a leader commits, in offset order.
  std::function<void(const TopicPartition&, Bytes)> on_committed;

  Offset end(const TopicPartition& tp) const;
  size_t size() const { return size_; }  // in records
  size_t elections() const { return leaders_.size(); }
  void fail(std::string what) {
    if (!violation_) violation_ = std::move(what);
  }
  const std::optional<std::string>& violation() const { return violation_; }

 private:
  struct Batch {
    Offset last = -1;
    LeaderEpoch epoch = -1;
    uint32_t crc = 0;
    bool operator==(const Batch&) const = default;
  };
  std::map<TopicPartition, std::map<Offset, Batch>> batches_;  // by base offset
  std::map<std::pair<TopicPartition, LeaderEpoch>, BrokerId> leaders_;
  size_t size_ = 0;
  std::optional<std::string> violation_;
};

}  // namespace kz::sim
