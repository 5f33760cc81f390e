// Checks for missing and conflicting options, with the messages of Apache's tools.
// Source: CommandLineUtils.scala, ToolsUtils.scala @ 3.4.0.
#pragma once
#include <initializer_list>
#include <string>

#include "cmd/cli/command.h"

namespace kz::cmd {

using OptionNames = std::initializer_list<const char*>;

// Each check returns the message for usage_and_die(), or "" if the options are valid.
std::string missing_argument(const Parsed& parsed, OptionNames required);
std::string conflicting_option(const Parsed& parsed, const char* used, OptionNames invalid);
std::string invalid_servers(const std::string& servers);  // checks that every entry is host:port

// Copies the value of `old_name`, the tool's name for this option before Kafka 4, to --command-config.
Parsed with_command_config(Parsed parsed, const char* old_name);

// Returns the one option of the list that was given, or "" if none or several were.
std::string only_one(const Parsed& parsed, OptionNames options);

}  // namespace kz::cmd
