// Parses the options that select partitions: --topic, --partitions and --topic-partitions.
// Source: GetOffsetShell.scala @ 3.4.0.
#pragma once
#include <expected>
#include <optional>
#include <string>

#include "cmd/kafka_client/tool_error.h"
#include "core/admin/topic_filter.h"

namespace kz::cmd {

// `topic` is a regular expression; nullopt selects all topics. `partitions` is a list such as "0,3"; "" selects all.
std::expected<admin::PartitionFilter, ToolError> parse_partition_filter(const std::optional<std::string>& topic,
                                                                        const std::string& partitions);

// Parses a list such as "t1:1,t2:0-3,t3,t4:5-,t5:-3,:0". A range excludes its end. A rule without partitions selects
// all partitions, and a rule without a topic applies to all topics.
std::expected<admin::PartitionFilter, ToolError> parse_partition_rules(const std::string& text);

}  // namespace kz::cmd
