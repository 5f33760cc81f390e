// Runs a command: applies kz.toml, parses the arguments, and handles --help, --version and usage errors.
#pragma once
#include <string>
#include <string_view>

#include "cmd/cli/command.h"

namespace kz::cmd {

// Returns the exit status.
int run_command(const Invocation& invocation);

// Writes to standard output. Returns the exit status: 1 if the write fails.
int print_text(const std::string& text);

// For an Apache script or class that kz does not implement, explains why and what to use instead. Returns "" for any
// other name.
std::string_view unsupported_program_reason(std::string_view name);

}  // namespace kz::cmd
