// Reports invalid option values with the exceptions that jopt-simple throws when Apache's tools read the option.
#pragma once
#include <cstdint>
#include <expected>
#include <limits>

#include "cmd/cli/command.h"
#include "cmd/kafka_client/client_config.h"
#include "cmd/tool/tool.h"

namespace kz::cmd {

ToolError to_tool_error(const UsageError& error);
int report_value_error(const UsageError& error);  // for Command::value_error
// Like report_value_error(), for tools whose Apache version catches the exception and prints it like any other error.
int print_value_error(const UsageError& error, const PrintError& print_error);
// Whether the error concerns --bootstrap-server or --command-config, which are read when the client is created.
bool is_client_option_error(const UsageError& error);

// Parses a numeric option that Apache's tool converts only when it needs the value. The option table declares such an
// option as a string.
std::expected<int64_t, ToolError> parse_number_option(const Parsed& options, const char* name,
                                                      int64_t largest = std::numeric_limits<int64_t>::max());

}  // namespace kz::cmd
