// kz reassign-partitions: moves replicas between brokers and between log directories.
// Source: ReassignPartitionsCommand.java @ 3.9.1 and 2.7.1.
#pragma once
#include <span>
#include <string>

#include "cmd/cli/command.h"
#include "cmd/kafka/partitions/reassign_plan.h"
#include "cmd/tool/tool.h"

namespace kz::cmd {

extern const Command kReassignPartitionsCommand;

std::span<const Option> reassign_option_table();
// The action on the command line.
struct ReassignAction {
  std::string name;     // "generate", "execute", "verify", "cancel" or "list"
  std::string problem;  // a usage error, or ""
};
ReassignAction reassign_action(const Parsed& parsed);

// Read the files and lists that the options specify.
std::expected<admin::ReassignmentSpec, ToolError> read_reassignment_file(const Parsed& parsed);
std::expected<admin::PlacementOptions, ToolError> read_generate_options(const Parsed& parsed);

// A TerseReassignmentFailureException, which Apache's tool prints without a stack trace.
ToolError terse_failure(std::string message, std::string hint_text = {});
// Converts the error of a reassignment operation to the exception that Apache's tool throws.
ToolError reassignment_error(const admin::AdminError& error);

// Output that is the same with --bootstrap-server and --zookeeper.
inline constexpr const char* kVerifyForThrottle =
    "Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed.";
ToolError already_reassigning();
void put_generated(Output& out, const ReplicaMap& current, const ReplicaMap& proposed);
void put_started(Output& out, const ReplicaMap& partitions);
void put_throttle(Output& out, int64_t bytes_per_second);
void put_cleared_brokers(Output& out, const std::set<BrokerId>& brokers);
void put_cleared_topics(Output& out, const std::set<std::string>& topics);
void put_current_assignment(Output& out, const ReplicaMap& current);
// Like CommandContext::confirm(), for --execute. A dry run and the question show each move.
std::optional<int> confirm_moves(CommandContext& context, const admin::ReassignmentPlan& plan);

// Runs the action with --zookeeper and returns the exit status.
std::expected<int, ToolError> reassign_through_zookeeper(CommandContext& context, const std::string& action);

}  // namespace kz::cmd
