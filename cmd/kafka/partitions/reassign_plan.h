// What kz reassign-partitions knows and works out without asking anybody: its files, moves, throttles and what it says
// of them. Source: ReassignPartitionsCommand.scala @ 3.4.0. Pure functions.
#pragma once
#include <compare>
#include <expected>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cmd/kafka/common/user_json.h"
#include "core/admin/reassignments.h"
#include "core/base/ids.h"
#include "core/base/rng.h"
#include "core/base/topic_partition.h"
#include "core/broker/admin/topic_rules.h"

namespace kz::cmd {

using Replicas = std::vector<BrokerId>;
using ReplicaMap = std::map<TopicPartition, Replicas>;

// One copy of a partition.
struct PartitionReplica {
  BrokerId broker = -1;
  TopicPartition partition;
  friend auto operator<=>(const PartitionReplica&, const PartitionReplica&) = default;
  std::string text() const { return partition.text() + "-" + std::to_string(broker); }  // as Java prints it
};
inline std::string java_string(const PartitionReplica& replica) { return replica.text(); }

// --reassignment-json-file.
struct ReassignmentFile {
  std::vector<std::pair<TopicPartition, Replicas>> partitions;  // as they stand there
  std::map<PartitionReplica, std::string> log_dirs;             // those that are not "any"
  ReplicaMap replicas() const { return {partitions.begin(), partitions.end()}; }
};
std::expected<ReassignmentFile, ToolError> parse_reassignment_file(const UserJson& file);
// What --execute refuses: nothing to do, duplicates.
Done check_reassignment(const ReassignmentFile& file);
// --topics-to-move-json-file.
std::expected<std::vector<std::string>, ToolError> parse_topics_file(const UserJson& file);
// The same format, log directories left to the brokers.
std::string reassignment_json(const ReplicaMap& partitions);

// --generate: all partitions anew, topic by topic.
std::expected<ReplicaMap, ToolError> propose_assignment(const ReplicaMap& current,
                                                        const std::vector<broker::AssignmentBroker>& brokers, Rng& rng);

// What --disallow-replication-factor-change objects to, a line for each partition; "" = nothing.
std::string factor_changes(const std::map<TopicPartition, admin::Reassignment>& running, const ReplicaMap& proposed,
                           const ReplicaMap& current);

// Which brokers a partition's data comes from, and which need it.
struct PartitionMove {
  std::set<BrokerId> sources, destinations;
};
using Moves = std::map<TopicPartition, PartitionMove>;
Moves plan_moves(const std::map<TopicPartition, admin::Reassignment>& running, const ReplicaMap& proposed,
                 const ReplicaMap& current);
// leader.replication.throttled.replicas and follower.replication.throttled.replicas by topic: "0:1,1:2".
std::map<std::string, std::string> leader_throttles(const Moves& moves);
std::map<std::string, std::string> follower_throttles(const Moves& moves);
std::set<BrokerId> moving_brokers(const Moves& moves);

// --verify: how far a partition is.
struct ReassignmentState {
  Replicas current, target;
  bool done = false;
  std::string word() const;  // "completed", "in progress", "not active"
};
std::string state_text(const TopicPartition& tp, const ReassignmentState& state);

// Where a replica is, is being moved to and should be; "" = nowhere.
struct LogDirState {
  std::string target, current, future;
  bool target_online = false;
  bool moving() const { return !current.empty() && !future.empty(); }
  bool done() const { return !current.empty() && future.empty(); }
};
std::string state_text(const PartitionReplica& replica, const LogDirState& state);

// --list.
std::string reassignment_text(const TopicPartition& tp, const admin::Reassignment& reassignment);

}  // namespace kz::cmd
