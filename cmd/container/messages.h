// The log lines of `kz container`, in the layout of the broker's log.
#pragma once
#include <cstdio>
#include <string>
#include <string_view>

#include "cmd/process/logging.h"
#include "core/base/log_levels.h"
#include "core/text/escape.h"

namespace kz::cmd::container {

// Writes synchronously and whatever the log level, so that it is safe before a fork and never hides a warning.
inline void print_message(log::Level level, std::string_view text) {
  std::fputs(fmt::format("[{}] {} {} (kz.container)\n", log_timestamp(), log::level_name(level), escape_controls(text))
                 .c_str(),
             stdout);
  std::fflush(stdout);
}

// Returns the exit status.
inline int print_failure(std::string_view text) {
  print_message(log::Level::kError, text);
  return 1;
}

}  // namespace kz::cmd::container
