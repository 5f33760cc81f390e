// What Kafka's tools say of options that do not go together. Source: CommandLineUtils.scala, ToolsUtils.scala @ 3.4.0.
#pragma once
#include <initializer_list>
#include <string>

#include "cmd/cli/command.h"

namespace kz::cmd {

using OptionNames = std::initializer_list<const char*>;

// Each gives the message for usage_and_die, or "".
std::string missing_argument(const Parsed& parsed, OptionNames required);
std::string clashing_option(const Parsed& parsed, const char* used, OptionNames invalid);
std::string bad_servers(const std::string& servers);  // not all of them are host:port

// --command-config by the name that a tool had for it before Kafka 4.
Parsed with_command_config(Parsed parsed, const char* old_name);

// Which of these was given; "" unless it is exactly one.
std::string only_one(const Parsed& parsed, OptionNames options);

}  // namespace kz::cmd
