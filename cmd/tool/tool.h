// Runs a Kafka tool against the brokers. A tool checks its options (option_rules.h), and passes its body to run_tool():
//
//   return run_tool(invocation, parsed, parsed.get("bootstrap-server"), show_status, print_uncaught);
#pragma once
#include <expected>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "cmd/kafka_client/client_session.h"
#include "cmd/kafka_client/error_hints.h"
#include "cmd/kafka_client/tool_error.h"
#include "cmd/tool/command_context.h"
#include "cmd/tool/tool_options.h"

namespace kz::cmd {

// A running tool with its connection to the cluster. Owned by run_tool(). Main thread only.
class Tool : public CommandContext {
 public:
  Tool(CommandContext context, AdminSession& connected) : CommandContext(std::move(context)), session(connected) {}

  // Prepends "did you mean NAME?" to the hint, if a name of that kind on the command line is close to an existing one.
  // Queries the brokers.
  std::string with_suggestion(Missing kind, std::string hint_text);

  // Prints the hint unless it is empty or has been printed.
  void hint_once(const std::string& text);

  // Returns the text for a failed item of a list, as Apache's tools print it. Passes its hint to hint_once().
  std::string item_error(const admin::AdminError& error);

  // A basis for confirm_unchanged(): a topic that is created again has another id. Queries the brokers.
  std::string topic_ids(const std::vector<std::string>& names);

  AdminSession& session;

 private:
  std::set<std::string> printed_hints_;
};

// The body of a tool. Returns the exit status or a fatal error.
using Steps = std::function<std::expected<int, ToolError>(Tool&)>;

// Converts the result of an action to that of a Steps function: exit status 0, or the error.
inline std::expected<int, ToolError> status_of(const Done& done) {
  if (!done) return std::unexpected(done.error());
  return 0;
}

// Prints an error the way Apache's tool does and returns the exit status; the caller then prints the hint. Not used
// with --output or under `kz COMMAND`, where an error is one line on standard error and exit status 1.
using PrintError = std::function<int(Output&, const ToolError&)>;
// A PrintError for tools that do not catch exceptions: `Exception in thread "main" CLASS: MESSAGE`, status 1.
int print_uncaught(Output& out, const ToolError& error);
// A PrintError that prints only the message of a kTerse error, and any other error like print_uncaught(); status 1.
int print_terse_or_uncaught(Output& out, const ToolError& error);
// A PrintError for tools whose main() catches every exception. Prints the message, and then the stack trace unless the
// error is kTerse; status 1.
int print_caught(Output& out, const ToolError& error);
// A PrintError that prints "Error while executing WHAT command : MESSAGE", and logs the exception under the name of the
// tool's class; status 1.
PrintError print_failed_command(std::string what, const char* main_class);

// Connects to `servers` (the value of --bootstrap-server or its equivalent), runs the steps and returns the exit
// status. Applies --command-config, --output and --watch if the tool has these options.
int run_tool(const Invocation& invocation, const Parsed& options, const std::string& servers, const Steps& steps,
             const PrintError& print_error);

// Like run_tool(), for tools whose Apache version also catches errors from creating the client. These errors go to
// print_error too.
int run_caught_tool(const Invocation& invocation, const Parsed& options, const std::string& servers, const Steps& steps,
                    const PrintError& print_error);

// Prints an error as run_tool() does and returns the exit status.
int end_with_error(const Invocation& invocation, Output& out, Format format, const ToolError& error,
                   const PrintError& print_error);

}  // namespace kz::cmd
