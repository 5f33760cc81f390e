// Finds arguments that a command accepts or rejects with another meaning than the user intended.
#pragma once
#include <string>

#include "cmd/cli/command.h"

namespace kz::cmd {

// Returns a hint about the first argument that was damaged by copying, or "". Record and znode data are not examined.
std::string argument_advice(const Invocation& invocation);
// The remedy for a configuration file that cannot be read, to be appended to the error.
std::string unreadable_file_advice(const std::string& file);

}  // namespace kz::cmd
