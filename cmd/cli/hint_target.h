// Makes the commands that a hint suggests reach the cluster that the user is working on.
#pragma once
#include <string>

#include "cmd/cli/command.h"

namespace kz::cmd {

// Appends `options` to each `kz COMMAND ...` in the text that connects to brokers and names no cluster. Without
// `listings`, commands that only list names stay as they are. A command that grants a permission to User:NAME is for an
// administrator, so it gets the principal and the servers of hint_target(), and not this user's credentials.
std::string add_target(std::string text, const std::string& options, bool listings = true);
// Calls add_target() with the address or the context of this invocation.
std::string with_target(const Invocation& invocation, const Parsed& options, std::string advice);

}  // namespace kz::cmd
