// Stops a command that writes if it would ignore a part of the address or the selection on its command line.
#pragma once
#include <optional>

#include "cmd/cli/command.h"

namespace kz::cmd {

// Returns an error for an empty selection, two values of which only one would be used, a flag with a value, or an
// argument that belongs to no option. Apache's tools accept most of these. Command lines that only read always pass.
// Options that contradict each other are left to the tool's OptionRules.
std::optional<UsageError> check_target(const Invocation& invocation, const Parsed& parsed);

}  // namespace kz::cmd
