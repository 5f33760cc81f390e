// An implementation of java.text.SimpleDateFormat for the English locale, for options such as --date-format.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/failure.h"

namespace kz::cmd {

// Formats a time in the local time zone with a pattern such as "yyyy-MM-dd HH:mm:ss:SSS". For an invalid pattern,
// returns the message of Java's IllegalArgumentException.
Fallible<std::string> java_date(std::string_view pattern, int64_t wall_ms);

}  // namespace kz::cmd
