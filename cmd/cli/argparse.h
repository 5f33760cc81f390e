// The command lines of Kafka's tools that are written in Java: argparse4j 0.7.0's rules, usage text and errors. Part of
// command_line.h.
#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/cli/command_line.h"

namespace kz::cmd {

ParseOutcome parse_argparse(const Command& command, const std::vector<std::string>& args,
                            const std::map<std::string, std::string>& configured);

// "usage: PROGRAM [-h] --topic TOPIC ...", in lines of at most 75 characters, options in the table's order.
// sub_command: "" = the program's own.
std::string argparse_usage(const Command& command, std::string_view sub_command = {});
// The usage, then "PROGRAM: error: MESSAGE" and options that are spelled alike.
std::string argparse_error(const Command& command, std::string_view message, std::string_view sub_command = {});

}  // namespace kz::cmd
