// kz reassign-partitions: replicas moved between brokers and log directories. Source of behaviour:
// ReassignPartitionsCommand.scala @ 3.4.0 and 2.7.1.
#pragma once
#include <span>
#include <string>

#include "cmd/cli/command.h"
#include "cmd/kafka/partitions/reassign_plan.h"
#include "cmd/kafka/common/tool.h"

namespace kz::cmd {

extern const Command kReassignPartitionsCommand;

std::span<const Option> reassign_option_table();
// The action that was asked for, and the message of a usage error or "".
struct ReassignAction {
  std::string name;  // "generate", ...
  std::string problem;
};
ReassignAction reassign_action(const Parsed& parsed);

// The files and lists that the options name.
std::expected<ReassignmentFile, ToolError> read_reassignment_file(const Parsed& parsed);
struct GenerateOptions {
  std::vector<std::string> topics;
  std::vector<BrokerId> brokers;
  bool rack_aware = true;
};
std::expected<GenerateOptions, ToolError> read_generate_options(const Parsed& parsed);

// An error that the original tells without a stack trace.
ToolError terse_failure(std::string message, std::string hint_text = {});
// What both generations say.
inline constexpr const char* kVerifyForThrottle =
    "Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed.";
ToolError already_reassigning();
void put_current_assignment(Output& out, const ReplicaMap& current);
void put_generated(Output& out, const ReplicaMap& current, const ReplicaMap& proposed);
void put_started(Output& out, const ReplicaMap& partitions);
void put_throttle(Output& out, int64_t bytes_per_second);
void put_cleared_brokers(Output& out, const std::set<BrokerId>& brokers);
void put_cleared_topics(Output& out, const std::set<std::string>& topics);
// CommandContext::confirm for --execute; a dry run names each move.
std::optional<int> moves_held_back(CommandContext& user, const ReplicaMap& current, const ReplicaMap& proposed);

// Throttles of brokers and topics: ReplicationQuotas of DynamicConfig.scala, LogConfig.scala.
inline constexpr const char* kLeaderRate = "leader.replication.throttled.rate";
inline constexpr const char* kFollowerRate = "follower.replication.throttled.rate";
inline constexpr const char* kLogDirRate = "replica.alter.log.dirs.io.max.bytes.per.second";
inline constexpr const char* kLeaderReplicas = "leader.replication.throttled.replicas";
inline constexpr const char* kFollowerReplicas = "follower.replication.throttled.replicas";

// The --zookeeper generation (reassign_zk.cc).
std::expected<int, ToolError> reassign_through_zookeeper(CommandContext& user, const std::string& action);

}  // namespace kz::cmd
