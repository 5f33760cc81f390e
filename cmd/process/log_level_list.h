// Parses the log levels that a server takes from the environment:
//   list := item {"," item}
//   item := [logger "="] level      without a logger, it is the root logger's level
#pragma once
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/failure.h"
#include "core/base/log.h"

namespace kz::cmd {

inline constexpr const char* kLogLevelVariable = "KZ_LOG_LEVEL";

using LogLevels = std::vector<std::pair<std::string, log::Level>>;
// Returns the loggers and their levels in order.
Fallible<LogLevels> parse_log_levels(std::string_view text);

}  // namespace kz::cmd
