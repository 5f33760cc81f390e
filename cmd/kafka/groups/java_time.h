// Parses timestamps and durations on the command line in the same way as Apache's tools.
#pragma once
#include <cstdint>
#include <expected>
#include <string>

#include "cmd/tool/tool.h"

namespace kz::cmd {

// Parses "2023-02-07T10:11:12.345" into milliseconds since the epoch. The time is UTC unless a zone (Z, +01 or +01:00)
// follows. Text after the zone is ignored. Source: Utils.getDateTime @ 3.4.0 (a non-lenient SimpleDateFormat).
std::expected<int64_t, ToolError> java_date_time(const std::string& text);
// Parses "P1DT2H3M4.5S" into milliseconds. Each component may have a sign. Source: java.time.Duration.parse.
std::expected<int64_t, ToolError> java_duration(const std::string& text);

}  // namespace kz::cmd
