// The parser for Kafka tools that use argparse4j 0.7.0. It reproduces that library's rules, usage text and errors.
// Called by parse_command_line().
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/cli/command_line.h"

namespace kz::cmd {

ParseOutcome parse_argparse(const Command& command, const std::vector<std::string>& args,
                            const std::map<std::string, std::string>& configured);

// Returns "usage: PROGRAM [-h] --topic TOPIC ...", wrapped at 75 columns, with the options in table order. An empty
// `sub_command` selects the top-level usage.
std::string argparse_usage(const Command& command, std::string_view sub_command = {});
// Returns the usage, "PROGRAM: error: MESSAGE", and suggestions for a misspelled option or subcommand.
std::string argparse_error(const Command& command, const UsageError& error);

}  // namespace kz::cmd
