// One-line error messages without Java class names, for tools that are run as `kz COMMAND`.
#pragma once
#include <string>
#include <string_view>

#include "cmd/cli/command.h"
#include "cmd/kafka_client/tool_error.h"

namespace kz::cmd {

// Returns the message without the class names that a remote broker's exceptions prepend to it. If the message is empty
// or a single word, the class name is turned into words and prepended: "no such file: x".
std::string plain_error(std::string_view exception, std::string_view message);
std::string plain_error(const ToolError& e);

// Prints `kz COMMAND: ` and plain_error() to standard error, followed by the hint. Returns exit status 1.
int report_plain_error(const Invocation& invocation, const ToolError& e);

// These print the Java exception under Apache's script names, and a one-line message under `kz COMMAND`.
int report(const Invocation& invocation, const ToolError& e);
int report_trace(const Invocation& invocation, const ToolError& e);

}  // namespace kz::cmd
