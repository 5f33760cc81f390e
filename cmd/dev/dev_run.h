// Runs the cluster of kz dev with its console, its HTTP API and its control socket, until it is stopped.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {
int run_dev(const Invocation& invocation, const Parsed& parsed);
}  // namespace kz::cmd
