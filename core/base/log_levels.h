// Per-logger levels that can be changed at run time. As in log4j, a logger without an explicit level inherits the level
// of its nearest ancestor ("kafka.server" for "kafka.server.KafkaApis"), or else of the root logger. Thread-safe.
#pragma once
#include <optional>
#include <string_view>

#include "core/base/log.h"

namespace kz::log {

inline constexpr std::string_view kRootLogger = "root";

std::string_view level_name(Level level);   // "WARN"
Level logger_level(std::string_view name);  // the effective level
// With nullopt, the logger inherits its level again, and the root logger is reset to INFO.
void set_logger_level(std::string_view name, std::optional<Level> level);

}  // namespace kz::log
