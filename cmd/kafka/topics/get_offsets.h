// kz get-offsets: offsets of partitions, by time. Source of behaviour: GetOffsetShell.scala @ 3.4.0 and 2.7.1.
#pragma once
#include <cstdint>
#include <expected>
#include <string>

#include "cmd/cli/command.h"
#include "cmd/kafka/common/leader_requests.h"
#include "cmd/kafka/common/tool.h"

namespace kz::cmd {

extern const Command kGetOffsetsCommand;

// --time as ListOffsetsRequest has it: milliseconds or one of the names.
std::expected<int64_t, ToolError> parse_offset_time(const std::string& text);

// The offsets of that time; -1 where no record is as young.
ByPartition<int64_t> ask_offsets(AdminSession& session, LeaderSearch search, int64_t time);

}  // namespace kz::cmd
