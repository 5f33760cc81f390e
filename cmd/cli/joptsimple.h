// The parser for Kafka tools that use joptsimple 5.0.4, with abbreviations disabled. It reproduces that library's rules
// and errors. Called by parse_command_line().
#pragma once
#include <string>
#include <vector>

#include "cmd/cli/command_line.h"

namespace kz::cmd {

// Does not apply defaults or kz.toml, and does not check for missing or repeated options.
ParseOutcome parse_joptsimple(const Command& command, const std::vector<std::string>& args);

}  // namespace kz::cmd
