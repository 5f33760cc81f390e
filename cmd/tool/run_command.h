// Runs a command: applies kz.toml, parses the arguments, and handles --help, --version and usage errors.
#pragma once
#include <string>

#include "cmd/cli/command.h"

namespace kz::cmd {

// Returns the exit status.
int run_command(const Invocation& invocation);

// Writes to standard output. Returns the exit status: 1 if the write fails.
int print_text(const std::string& text);

}  // namespace kz::cmd
