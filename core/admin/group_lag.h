// Fetches the committed offsets of consumer groups and the ends of their partitions. kafka-consumer-groups.sh prints
// the difference as the lag. Everything else shows the lag in records; see record_lag.h.
#pragma once
#include <boost/json/value_from.hpp>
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
};

// A view of one partition of a group.
struct PartitionLagRow {
  const GroupLag& group;
  const PartitionLag& partition;
};
// {"group", "topic", "partition", "current_offset", "log_end_offset", "lag", "consumer_id", "host", "client_id",
// "state"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const PartitionLagRow& row);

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

 private:
  friend Task<AdminResult<GroupLags>> fetch_described_lags(Client& client, ByGroup<GroupDescription> described);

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
// The same for groups that have been described already.
Task<AdminResult<GroupLags>> fetch_described_lags(Client& client, ByGroup<GroupDescription> described);

}  // namespace kz::admin
