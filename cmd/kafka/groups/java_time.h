// Times and durations as the tools read them from the command line.
#pragma once
#include <cstdint>
#include <expected>
#include <string>

#include "cmd/kafka/common/tool.h"

namespace kz::cmd {

// "2023-02-07T10:11:12.345", with Z, +01 or +01:00 behind it or as UTC: milliseconds since 1970.
// Source: Utils.getDateTime @ 3.4.0 (SimpleDateFormat, not lenient; what follows the zone does not count).
std::expected<int64_t, ToolError> java_date_time(const std::string& text);
// "P1DT2H3M4.5S", each part with a sign of its own: milliseconds. Source: java.time.Duration.parse.
std::expected<int64_t, ToolError> java_duration(const std::string& text);

}  // namespace kz::cmd
