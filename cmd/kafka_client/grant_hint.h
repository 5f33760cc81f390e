// The hint for an authorization error: the `kz acls` command that grants what the running command needs.
#pragma once
#include <string>

#include "cmd/cli/command.h"
#include "core/kafka/error.h"
#include "core/text/command_words.h"

namespace kz::cmd {

// Records the operations and resources of this process's command. run_command() calls it before the command starts.
void set_needed_permissions(const Command& command, const Parsed& parsed);

// Returns the hint, or "" if the error is not about authorization. `acl_options`, such as {"--producer", "--topic",
// "orders"}, replace what set_needed_permissions() has recorded.
std::string acl_hint(kafka::ErrorCode error, const CommandWords& acl_options = {});
// Appends --topic NAME for each of the topics.
CommandWords with_each_topic(CommandWords acl_options, const std::vector<std::string>& topics);

}  // namespace kz::cmd
