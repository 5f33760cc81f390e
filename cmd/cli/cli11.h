// The parser for commands that Apache does not have (Grammar::kPlain), based on CLI11. Called by parse_command_line().
#pragma once
#include <string>
#include <vector>

#include "cmd/cli/command_line.h"

namespace kz::cmd {

// Checks the verb, its options and the number of its arguments.
// Does not apply defaults or kz.toml, and does not check for missing or repeated options.
ParseOutcome parse_cli11(const Command& command, const std::vector<std::string>& args);

}  // namespace kz::cmd
