// Computes the lag of consumer groups and detects groups that have stopped committing.
#pragma once
#include <boost/json/value_from.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/admin/groups.h"
#include "core/admin/leaders.h"

namespace kz::admin {

struct PartitionLag {
  TopicPartition partition;
  std::optional<int64_t> committed;
  std::optional<int64_t> end;    // the log end offset; nullopt if the partition is offline or was deleted
  std::optional<size_t> member;  // the assigned member, as an index into GroupDescription::members

  std::optional<int64_t> lag() const { return committed && end ? std::optional(*end - *committed) : std::nullopt; }
};

// A view of one group, valid only during the GroupLags::for_each() callback.
struct GroupLag {
  const std::string& group;
  const GroupDescription& description;
  // Ordered by member, starting with the largest assignment. Unassigned partitions come last.
  std::vector<PartitionLag> partitions;

  // The sum over all partitions. Returns nullopt if a partition with a committed offset has no known end, or if the
  // group has records to read but has not committed yet.
  std::optional<int64_t> total() const;
};

// A view of one partition of a group.
struct PartitionLagRow {
  const GroupLag& group;
  const PartitionLag& partition;
};
// {"group", "topic", "partition", "current_offset", "log_end_offset", "lag", "consumer_id", "host", "client_id",
// "state"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const PartitionLagRow& row);

struct LagSummary {
  std::string group, state;
  size_t members = 0, topics = 0, partitions = 0;
  std::optional<int64_t> lag;  // see GroupLag::total()
};
// {"group", "state", "members", "topics", "partitions", "lag"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const LagSummary& summary);

// The lag of many groups. A cluster can have 100,000 committed offsets, so each is stored in about eight bytes and only
// one group is expanded at a time.
class GroupLags {
 public:
  // Move-only, because the offset runs point into topics_.
  GroupLags(GroupLags&&) = default;
  GroupLags& operator=(GroupLags&&) = default;

  // The id of the first group that does not exist, or null.
  const std::string* first_missing() const;
  // The end offset of each consumed partition, or why it is unknown.
  const ByPartition<int64_t>& end_offsets() const { return end_offsets_; }
  // Visits the groups in order of their ids.
  void for_each(const std::function<void(const GroupLag&)>& visit) const;
  // Sorted by decreasing lag, with unknown lag first.
  std::vector<LagSummary> summaries() const;

 private:
  friend Task<AdminResult<GroupLags>> fetch_group_lags(Client& client, GroupSet groups);

  // The committed offsets of consecutive partitions of one topic.
  struct Run {
    const std::string* topic;
    int32_t first_partition;
    std::vector<int64_t> offsets;
  };
  struct Group {
    GroupDescription description;
    std::vector<Run> committed;
  };
  GroupLags() = default;
  std::vector<Run> pack(const GroupOffsets& offsets);
  static GroupOffsets unpack(const std::vector<Run>& runs);

  std::set<std::string> topics_;
  std::map<std::string, Group> groups_;
  ByPartition<int64_t> end_offsets_;
};

// Fails with the error of the first group whose description or committed offsets cannot be fetched.
Task<AdminResult<GroupLags>> fetch_group_lags(Client& client, GroupSet groups);

// A partition on which a group with members does not advance.
struct StalledPartition {
  std::string group;
  TopicPartition partition;
  int64_t committed = 0;
  std::string member;  // its client id and host

  // An open transaction that starts at `position`. A read_committed consumer cannot pass it.
  struct Transaction {
    int64_t start_offset = 0;
    int64_t producer_id = -1;        // -1 if the user may not describe producers
    std::string transactional_id{};  // empty if it is hanging or the user may not see it
  };
  std::optional<Transaction> transaction{};
  int64_t end = 0;       // the high watermark
  int64_t position = 0;  // the committed offset, plus the transaction markers and aborted records that follow it
};
struct StalledGroups {
  std::vector<StalledPartition> partitions;  // sorted by group
  std::string check_error;                   // why some groups could not be checked; empty if all were
};
// A group is stalled on a partition if a member has had unread records there for longer than `window`, the committed
// offset has not changed in that time, and the group has not rebalanced. Aborted records do not count. No API returns
// the time of a commit, so this reads the tail of __consumer_offsets, and then the next records of the partitions that
// are still suspected. That requires Read permission, but only if some group has such records. `lags` must outlive the
// task.
Task<StalledGroups> find_stalled_groups(Client& client, const GroupLags& lags, std::chrono::seconds window);

}  // namespace kz::admin
