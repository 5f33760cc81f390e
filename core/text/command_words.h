// A command that a message suggests. It stays a list of words until it is shown, so that options can be appended.
#pragma once
#include <string>
#include <vector>

#include "core/text/escape.h"
#include "core/text/join.h"

namespace kz {

// A command line, unquoted: {"kz", "decommission", "2"}.
using CommandWords = std::vector<std::string>;

// Joins the words, quoted for a shell.
inline std::string command_text(const CommandWords& command) { return join(command, " ", shell_quote_for_display); }
// The same between backticks.
inline std::string quoted_command(const CommandWords& command) { return "`" + command_text(command) + "`"; }

}  // namespace kz
