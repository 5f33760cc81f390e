#include "cmd/process/log_level_list.h"

#include <algorithm>

#include "core/base/log_levels.h"
#include "core/text/text.h"

namespace kz::cmd {

Fallible<LogLevels> parse_log_levels(std::string_view text) {
  using enum log::Level;
  constexpr log::Level kLevels[] = {kTrace, kDebug, kInfo, kWarn, kError, kFatal, kOff};
  LogLevels out;
  for (const std::string_view item : comma_list(text)) {
    const size_t equals = item.find('=');
    const bool is_root = equals == std::string_view::npos;
    const std::string name = upper(trim(is_root ? item : item.substr(equals + 1)));
    const auto* level = std::ranges::find(kLevels, std::string_view(name), log::level_name);
    if (level == std::end(kLevels)) {
      return failure("'" + name + "' is not a log level (allowed: TRACE, DEBUG, INFO, WARN, ERROR, FATAL, OFF)");
    }
    out.emplace_back(is_root ? log::kRootLogger : trim(item.substr(0, equals)), *level);
  }
  return out;
}

}  // namespace kz::cmd
