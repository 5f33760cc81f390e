// Tracks the records that a leader's high watermark has passed, and checks the replication invariants:
// - a new leader has every committed record that the disk of any replica still holds, unless a bounded wait has ended;
// - a committed record disappears only if an injected fault destroyed it, or if it was deleted on request;
// - replicas agree below their high watermarks, and a follower's high watermark covers only committed records;
// - each leader epoch has one leader.
// Keeps the first violation. Single-threaded.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/kafka/uuid.h"
#include "tests/sim/cluster/scenario.h"
#include "tests/sim/cluster/stored_log.h"

namespace kz::sim {

class Committed {
 public:
  explicit Committed(const ClusterScenario& scenario) : scenario_(scenario) {}

  struct LeaderLog {
    Offset held = 0;              // it has the committed records below this offset
    LeaderEpoch last_epoch = -1;  // of its last record
    Offset end = 0;
  };
  // Reports that `broker` became the leader. If it may lack committed records, they are given up.
  void leads(BrokerId broker, const TopicPartition& tp, LeaderEpoch epoch, LeaderLog log);
  // Reports that `broker` has `batch` below its high watermark. `leads_in` is its leader epoch, or -1 on a follower.
  void holds(BrokerId broker, LeaderEpoch leads_in, const TopicPartition& tp, Bytes batch);
  // Reports that a leader's high watermark has passed `batch`, even if its topic has been deleted since.
  void exposes(const TopicPartition& tp, Bytes batch);
  bool was_exposed(const TopicPartition& tp, Offset offset, const std::string& value) {
    return exposed_[tp].contains({offset, value});
  }
  // Reports that a producer got an acknowledgment for `value` at `offset`.
  void acknowledged(const TopicPartition& tp, Offset offset, const std::string& value);
  // Reports that a fault removed `batch`, which need not be committed yet, from one disk.
  void destroyed(const TopicPartition& tp, std::string_view batch);
  // Allows replicas to delete the records below `offset`.
  void allow_deletion(const TopicPartition& tp, Offset offset);
  // Sets the id of kTopic, or nullopt while it is being deleted. A change discards the topic's history.
  void set_topic_id(std::optional<kafka::Uuid> id);

  // Returns the replica whose disk holds the most committed records, and the result of held() for it.
  std::function<std::pair<BrokerId, Offset>(const TopicPartition&)> best_replica;
  // Returns kz_lossy_epoch of the partition's state.
  std::function<LeaderEpoch(const TopicPartition&)> lossy_epoch;

  // Returns the offset up to which `log` has the committed records.
  Offset held(const TopicPartition& tp, const StoredLog& log) const;
  Offset end(const TopicPartition& tp) const;
  Offset highest_end(const TopicPartition& tp) const;  // includes the records that were given up
  Offset acknowledged_end(const TopicPartition& tp) const { return history(tp).acknowledged_end; }
  Offset deletable_below(const TopicPartition& tp) const;
  // Committed records were given up from this offset on, so a replica may have others there. INT64_MAX if none were.
  Offset first_loss(const TopicPartition& tp) const { return history(tp).first_loss; }
  Offset last_loss(const TopicPartition& tp) const { return history(tp).last_loss; }  // the highest such offset, or 0
  // True if no record was given up or deleted. Otherwise a leader may have forgotten a producer.
  bool intact(const TopicPartition& tp) const;
  // Whether compaction can remove records. With unique keys, that takes a retry that a loss has made a duplicate.
  bool cleaner_removes_records(const TopicPartition& tp) const;
  // False for a log of a deleted topic.
  bool is_current(std::string_view topic, kafka::Uuid id) const { return topic != kTopic || id == topic_id_; }
  StoredLog log(const TopicPartition& tp) const;
  // Whether a leader has committed `batch`, even if a later one has given it up.
  bool was_committed(const TopicPartition& tp, std::string_view batch) const;
  bool was_destroyed(const TopicPartition& tp, std::string_view batch) const;  // on any disk
  std::vector<TopicPartition> partitions() const;

  size_t size() const { return size_; }  // in records
  size_t elections() const { return elections_; }
  size_t losses() const { return losses_; }  // elections that gave up records
  size_t topic_deletions() const { return topic_deletions_; }
  void fail(std::string what) {
    if (!violation_) violation_ = std::move(what);
  }
  const std::optional<std::string>& violation() const { return violation_; }

 private:
  struct Batch {
    std::string bytes;
    LeaderEpoch committed_in = -1;
    kafka::BatchView view() const { return kafka::BatchView(as_bytes(bytes)); }
  };
  struct History {
    std::map<Offset, Batch> batches;                    // by last offset
    std::multimap<Offset, std::string> ever_committed;  // by last offset
    std::map<LeaderEpoch, BrokerId> leaders;
    std::map<LeaderEpoch, Offset> epoch_starts;
    std::set<std::pair<Offset, LeaderEpoch>> destroyed;  // last offsets and epochs of batches
    std::map<std::string, Offset> offset_of_value;       // where each was last committed
    bool has_duplicates = false;
    Offset acknowledged_end = 0;
    Offset first_loss = INT64_MAX;
    Offset last_loss = 0;
    LeaderEpoch loss_epoch = -1;  // of the last leader that lacked records
  };
  const History& history(const TopicPartition& tp) const;
  void note_duplicates(const TopicPartition& tp, Bytes batch);
  bool matches(const TopicPartition& tp, const Batch& batch, std::string_view bytes) const;
  // After a loss, the history is learned again from the new leader, without the batches that its cleaner has removed.
  // Returns whether `batch` can be one of those: it fits into a gap by its offsets and by its leader epoch.
  bool fits_compacted_gap(const TopicPartition& tp, const kafka::BatchView& batch) const;
  // Returns why the leader must not lack the records from `log.held` on, or nullopt if it may. `before` is
  // the epoch of the previous leader.
  std::optional<std::string> objection_to_loss(const TopicPartition& tp, LeaderLog log, LeaderEpoch before) const;

  const ClusterScenario& scenario_;
  std::map<TopicPartition, History> histories_;
  // These outlive a topic, because requests and responses can be delayed.
  std::map<TopicPartition, Offset> deletable_below_;
  std::map<TopicPartition, std::set<std::pair<Offset, std::string>>> exposed_;
  std::optional<kafka::Uuid> topic_id_;
  size_t size_ = 0, elections_ = 0, losses_ = 0, topic_deletions_ = 0;
  std::optional<std::string> violation_;
};

}  // namespace kz::sim
