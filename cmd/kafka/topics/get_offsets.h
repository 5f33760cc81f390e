// kz get-offsets: looks up partition offsets by timestamp. Source: GetOffsetShell.java @ 3.9.1 and 2.7.1.
#pragma once
#include <cstdint>
#include <expected>
#include <string>

#include "cmd/cli/command.h"
#include "cmd/kafka_client/tool_error.h"

namespace kz::cmd {

extern const Command kGetOffsetsCommand;

// Parses --time, which is a timestamp in milliseconds or a name such as "latest", into a ListOffsets timestamp.
std::expected<int64_t, ToolError> parse_offset_time(const std::string& text);

}  // namespace kz::cmd
