// Where offsets are reset to: a time, or a plan as CSV. --reset-offsets --export writes it and --from-file reads it:
// TOPIC,PARTITION,OFFSET for one group, GROUP,TOPIC,PARTITION,OFFSET for several.
// Source: ConsumerGroupCommand.CsvUtils @ 3.4.0 (Jackson's CsvMapper).
#pragma once
#include <cstdint>
#include <expected>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cmd/kafka/common/tool.h"
#include "core/base/topic_partition.h"

namespace kz::cmd {

using NewOffsets = std::vector<std::pair<TopicPartition, int64_t>>;
using ResetPlan = std::map<std::string, NewOffsets>;

// with_group: the group is the first column.
std::string csv_of(const ResetPlan& plan, bool with_group);
// group: whose offsets lines without a group are; "" = every line has its group. The error names the line.
std::expected<ResetPlan, ToolError> read_reset_plan(const std::string& text, const std::string& group);

// The time that --to-datetime names, or that lies --by-duration back.
std::expected<int64_t, ToolError> reset_time(const Parsed& options);

}  // namespace kz::cmd
