// Finds the consumer groups that do not advance or keep rebalancing. No API returns the time of a commit or of a
// rebalance, so this reads the recent records of __consumer_offsets.
#pragma once
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/admin/record_lag.h"
#include "core/kafka/storage_format/group_records.h"

namespace kz::admin {

// A partition on which a group with members does not advance.
struct StalledPartition {
  std::string group;
  TopicPartition partition;
  std::optional<Offset> committed;
  Offset position = 0;  // of the first unread record
  Offset end = 0;       // the high watermark
  std::string member;   // its client id and host

  // An open transaction that starts at `position`. A read_committed consumer cannot pass it.
  struct Transaction {
    int64_t start_offset = 0;
    int64_t producer_id = -1;        // -1 if the user may not describe producers
    std::string transactional_id{};  // empty if it is hanging or the user may not see it
  };
  std::optional<Transaction> transaction{};
};

// A group that members keep joining and leaving.
struct RebalancingGroup {
  std::string group;
  std::string member;  // the client id and host of the one that left last
  size_t departures = 0;
  int64_t seconds = 0;  // since the first of them
};

// The recent history of one group. Add its records in the order of the log.
class GroupHistory {
 public:
  // A generation of a classic group.
  void add_generation(int64_t time_ms, const kafka::GroupMetadataValue& generation);
  // A member of a group that uses the consumer protocol (KIP-848).
  void add_member(int64_t time_ms, const std::string& id, std::string name, int32_t rebalance_timeout_ms);
  void remove_member(int64_t time_ms, const std::string& id);
  void add_commit(int64_t time_ms, const TopicPartition& tp, Offset offset);

  bool has_departures() const { return !departed_.empty(); }
  // Whether the group has rebalanced, or has committed another offset for the partition, since that time.
  bool was_active(const TopicPartition& tp, int64_t since_ms) const;
  // A group keeps rebalancing if three members have left, each of which joined after the one before had left. A start,
  // a scale-out and a rolling restart have no such sequence. Repeated runs and deployments have one, so it must also do
  // harm: another member has stayed, or they exceeded max.poll.interval.ms, or the group lags and does not advance.
  std::optional<RebalancingGroup> find_rebalancing(const GroupRecordLag& group, int64_t now_ms) const;

 private:
  struct Membership {
    std::string name;
    int32_t rebalance_timeout_ms = -1;
    int64_t joined_ms = 0, left_ms = 0;
  };
  struct Commit {
    Offset offset = 0;
    int64_t since_ms = 0;  // automatic commits repeat an unchanged offset
  };
  std::map<std::string, Membership> members_;  // by instance id or member id
  std::vector<Membership> departed_;
  std::map<TopicPartition, Commit> commits_;
  int64_t rebalanced_ms_ = -1, advanced_ms_ = -1;
};

struct GroupProgress {
  std::vector<StalledPartition> stalled;  // sorted by group
  std::vector<RebalancingGroup> rebalancing;
  std::string check_error;  // why groups that may be stalled could not be checked; empty if all were
};
// A group is stalled on a partition if a member has had unread records there for longer than `window`, the committed
// offset has not changed in that time, and the group has not rebalanced. The amount that is read is bounded. Without
// the Read permission on __consumer_offsets, nothing is found. `groups` must outlive the task.
Task<GroupProgress> check_group_progress(Client& client, const std::vector<GroupRecordLag>& groups,
                                         std::chrono::seconds window);

}  // namespace kz::admin
