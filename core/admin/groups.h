// Admin operations on groups: list, describe and delete them, and fetch, commit and delete their offsets. An operation
// on many groups sends one request per coordinator, all concurrently (KIP-699, KIP-709).
// Source: CoordinatorStrategy.java, DescribeConsumerGroupsHandler.java, ListConsumerGroupOffsetsHandler.java and
// DeleteConsumerGroupsHandler.java @ 3.4.0; ListGroups and ConsumerGroupDescribe @ 4.4.0 for KIP-848 groups.
#pragma once
#include <boost/json/value_from.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/admin/client.h"
#include "core/admin/leaders.h"
#include "core/base/topic_partition.h"
#include "core/client/cluster.h"

namespace kz::admin {

// The groups that an operation acts on. Each id maps to its coordinator if that is known, which saves a FindCoordinator
// request, and to kNoNode otherwise.
using GroupSet = std::map<std::string, BrokerId>;
GroupSet group_set(const std::vector<std::string>& ids);

// A separate result or error for each group.
template <class Value>
using ByGroup = std::map<std::string, AdminResult<Value>>;

// ---- Listing ----
// The results are sorted by id. A listing fails if any broker fails, and with BROKER_NOT_AVAILABLE if the list of
// brokers cannot be fetched.

struct ListedGroup {
  std::string id;
  std::string state;     // empty before Kafka 2.6
  std::string type;      // "classic", "consumer", "share" or "streams"; empty if the broker does not report types
  std::string protocol;  // such as "consumer"; empty for a group that only commits offsets
  BrokerId coordinator = client::kNoNode;

  // The type as Apache's tools print it, such as "Classic".
  std::string type_name() const;
};
// {"group", "type", "protocol", "state"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ListedGroup& group);
// A group that only commits offsets has no protocol type.
inline bool is_consumer_protocol(const std::string& type) { return type == "consumer" || type.empty(); }

// Lists groups of all types and protocols.
Task<AdminResult<std::vector<ListedGroup>>> list_groups(Client& client);

struct ListConsumerGroupsOptions {
  std::vector<std::string> states{};  // empty: all states
  // Also fetches each group's type. All groups of a broker that does not report types are "classic".
  bool include_types = false;
  std::vector<std::string> types{};  // with include_types: "classic" or "consumer"; empty: both
  // If set, receives the brokers that did not respond, and the listing fails only if none did. Must outlive the task.
  BrokerErrors* left_out = nullptr;
};
Task<AdminResult<std::vector<ListedGroup>>> list_consumer_groups(Client& client, ListConsumerGroupsOptions options);
// Lists all consumer groups as input for the operations below.
Task<AdminResult<GroupSet>> all_consumer_groups(Client& client);

// ---- Descriptions ----

struct GroupMember {
  std::string id;
  std::string instance_id;  // group.instance.id; empty unless the member is static
  std::string client_id;
  std::string host;                        // such as "/10.0.0.1"
  std::vector<TopicPartition> assignment;  // sorted

  // What the coordinator knows only about a member that uses the consumer protocol (KIP-848).
  struct Reconciliation {
    int32_t member_epoch = 0;
    std::vector<TopicPartition> target_assignment{};  // sorted; equals `assignment` once the group is stable
  };
  std::optional<Reconciliation> reconciliation{};
};

struct GroupDescription {
  std::string state;  // such as "Stable"
  std::string assignor;
  client::ClusterNode coordinator;
  std::vector<GroupMember> members;
  bool consumer_protocol = false;  // the group uses the protocol of KIP-848 instead of the classic one

  // A coordinator describes an unknown group as dead instead of returning an error.
  bool exists() const { return state != "Dead"; }
};
// A group that is not a consumer group, such as a Kafka Connect cluster, fails with kInvalidArgument.
Task<ByGroup<GroupDescription>> describe_groups(Client& client, GroupSet groups);

// A view of one group.
struct GroupRow {
  const std::string& group;
  const GroupDescription& description;
};
// {"group", "coordinator", "coordinator_id", "assignment_strategy", "state", "members", "type"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const GroupRow& row);

// A view of one member.
struct MemberRow {
  const std::string& group;
  const GroupMember& member;
};
// {"group", "consumer_id", "group_instance_id", "host", "client_id", "partitions", "assignment", "member_epoch",
//  "target_assignment"}. The last two are null in a classic group.
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const MemberRow& row);

// ---- Committed offsets ----

using GroupOffsets = std::vector<std::pair<TopicPartition, int64_t>>;

// Returns nullopt for a negative committed offset, which is no position in the log. KafkaJS commits -2 (earliest) or -1
// (latest) to reset a group.
inline std::optional<int64_t> committed_position(int64_t offset) {
  return offset < 0 ? std::nullopt : std::optional(offset);
}

// Returns each group's committed offsets, including negative ones, sorted by partition. Brokers before Kafka 3.0 need
// one request per group.
Task<ByGroup<GroupOffsets>> fetch_committed_offsets(Client& client, GroupSet groups);
// Overwrites committed offsets. The coordinator rejects this if the group has members. After an error, some of the
// offsets may have been committed.
Task<AdminResult<void>> commit_offsets(Client& client, std::string group, GroupOffsets offsets);

// ---- Deletion ----

// Predicts the result of delete_groups() without changing anything.
Task<ByGroup<void>> validate_delete_groups(Client& client, GroupSet groups);
// Deletes groups and their offsets. A group with members fails with NON_EMPTY_GROUP.
Task<ByGroup<void>> delete_groups(Client& client, GroupSet groups);

// Removes members from a group without waiting for their sessions to expire (KIP-345).
Task<AdminResult<void>> remove_group_members(Client& client, std::string group, std::vector<GroupMember> members);

// A selection of whole topics and individual partitions.
struct TopicsAndPartitions {
  std::vector<TopicPartition> partitions{};
  std::vector<std::string> topics{};
};

struct DeleteOffsetsPlan {
  std::string group;
  std::set<TopicPartition> partitions{};
  std::map<std::string, AdminError> unresolved_topics{};  // topics whose partitions could not be looked up
};
// Expands the selected topics into partitions. Changes nothing.
Task<DeleteOffsetsPlan> plan_delete_offsets(Client& client, std::string group, TopicsAndPartitions selection);
// Fails if the group, a topic or a partition does not exist. Changes nothing.
Task<AdminResult<void>> validate_delete_offsets(Client& client, DeleteOffsetsPlan plan);

struct DeletedOffsets {
  // The error of the whole request, or else that of the first partition that the coordinator rejected.
  kafka::ErrorCode first_error = kafka::ErrorCode::kNone;
  ByPartition<void> partitions{};  // an unresolved topic has one entry, with partition -1
};
// Deletes committed offsets (KIP-496). The coordinator rejects topics to which the group is subscribed.
Task<DeletedOffsets> delete_offsets(Client& client, DeleteOffsetsPlan plan);

}  // namespace kz::admin
