// kz delete-records: the start of logs moved up. Source of behaviour: DeleteRecordsCommand.scala @ 3.4.0.
#pragma once
#include <expected>
#include <map>

#include "cmd/cli/command.h"
#include "cmd/kafka/common/user_json.h"
#include "core/base/topic_partition.h"

namespace kz::cmd {

extern const Command kDeleteRecordsCommand;

// Up to which offset each partition is to lose its records; -1: up to the high watermark.
std::expected<std::map<TopicPartition, int64_t>, ToolError> parse_offset_file(const UserJson& file);

}  // namespace kz::cmd
