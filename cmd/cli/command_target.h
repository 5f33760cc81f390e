// Makes a suggested command reach the cluster that the user is working on.
#pragma once
#include "cmd/cli/command.h"
#include "core/findings/finding.h"

namespace kz::cmd {

// What this process knows about its cluster. run_command() and ClientConfig set it before a client starts.
struct HintTarget {
  CommandWords words;     // see target_words()
  std::string servers;    // the bootstrap servers
  std::string principal;  // such as "User:alice"; empty if only the broker knows it
};
HintTarget& hint_target();

// The options that select the cluster of this invocation, such as {"-b", "kafka1:9092"}.
CommandWords target_words(const Invocation& invocation, const Parsed& options);

// Appends `target` if the command is one of kz's that connects to brokers, and names no cluster. A command that grants
// a permission is for an administrator, so it gets the principal and the servers of hint_target() instead of this
// user's credentials.
void append_target(CommandWords& command, const CommandWords& target);
// For Finding::render().
CompleteCommand for_target(CommandWords target);

}  // namespace kz::cmd
