// `kz consumer-groups` lists, describes and deletes consumer groups, and resets and deletes their offsets. This header
// also connects the command's source files. Source: ConsumerGroupCommand.java @ 3.9.1.
#pragma once
#include <expected>
#include <span>
#include <string>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/tool/tool.h"
#include "core/admin/group_lag.h"
#include "core/admin/groups.h"
#include "core/base/failure.h"

namespace kz::cmd {

extern const Command kConsumerGroupsCommand;

// ---- Options ----

std::span<const Option> consumer_groups_option_table();
// Runs the checks of ConsumerGroupCommandOptions.checkArgs().
Fallible<void> check_consumer_groups_usage(const Parsed& parsed);
// The same for the options of --reset-offsets. Apache's tool checks them after its warning about a missing --execute.
Fallible<void> check_reset_usage(const Parsed& parsed);
bool lacks_reset_target(const Parsed& parsed);
inline constexpr const char* kResetTargets =
    "earliest, latest, an offset, a shift such as +10 or -10, an age such as 2h, or a time such as 2024-05-01T12:00";
// Parses the values of --topic, such as "orders" or "orders:0,3".
std::expected<admin::TopicsAndPartitions, ToolError> read_topic_arguments(const std::vector<std::string>& texts);

// ---- Actions ----

// The groups that --group or --all-groups selects.
std::expected<admin::GroupSet, ToolError> selected_groups(Tool& tool);
// Prints how to list the existing groups.
void print_group_list_hint(Tool& tool);
// Each returns the exit status or a fatal error.
std::expected<int, ToolError> describe_groups(Tool& tool);
std::expected<int, ToolError> delete_groups(Tool& tool);
std::expected<int, ToolError> reset_group_offsets(Tool& tool);
std::expected<int, ToolError> delete_group_offsets(Tool& tool);

// ---- Output ----

// Converts the error of a group listing to the exception that Apache's tools print.
ToolError group_listing_error(const admin::AdminError& error);
// Prints an empty line and the offset table of --describe in Apache's layout.
void print_offset_table(Output& out, const admin::GroupLag& group);
// Prints an empty line and "Error: MESSAGE" to standard output.
void put_error(Output& out, const std::string& message);

}  // namespace kz::cmd
