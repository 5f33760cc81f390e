// An implementation of java.text.SimpleDateFormat for the English locale, for options such as --date-format.
#pragma once
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace kz::cmd {

// Formats a time in the local time zone with a pattern such as "yyyy-MM-dd HH:mm:ss:SSS". For an invalid pattern,
// returns the message of Java's IllegalArgumentException.
std::expected<std::string, std::string> java_date(std::string_view pattern, int64_t wall_ms);

}  // namespace kz::cmd
