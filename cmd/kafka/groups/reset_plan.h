// Parses and formats the targets of an offset reset. A reset plan is CSV, written by --export and read by --from-file:
// TOPIC,PARTITION,OFFSET for one group, or GROUP,TOPIC,PARTITION,OFFSET for several.
// Source: ConsumerGroupCommand.CsvUtils @ 3.4.0 (Jackson's CsvMapper).
#pragma once
#include <cstdint>
#include <expected>
#include <string>

#include "cmd/tool/tool.h"
#include "core/admin/offset_reset.h"

namespace kz::cmd {

using ResetPlan = admin::OffsetsByGroup;

// Formats a plan as CSV, with or without the GROUP column.
std::string csv_of(const ResetPlan& plan, bool with_group);
// Parses a plan. If `group` is not empty, the GROUP column may be omitted and defaults to it. An error names the line.
std::expected<ResetPlan, ToolError> read_reset_plan(const std::string& text, const std::string& group);
// Names the plan's other groups on standard error. read_reset_plan() does so if it is given a group.
void hint_at_unselected_groups(const ResetPlan& plan, const admin::GroupSet& selected);

// Returns the time that --to-datetime or --by-duration specifies, in milliseconds since the epoch.
std::expected<int64_t, ToolError> reset_time(const Parsed& options);

}  // namespace kz::cmd
