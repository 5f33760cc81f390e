// What the Kafka tools share. A tool is a table of options, in which the rows below have their place, and steps:
// run_tool opens the session, runs them, and ends with an error in the original's form and one hint.
#pragma once
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "cmd/cli/command.h"
#include "cmd/kafka/common/client_session.h"
#include "cmd/kafka/common/release_hint.h"
#include "cmd/terminal/output.h"
#include "cmd/terminal/rows.h"

namespace kz::cmd {

// What Java throws, and what to do about it.
struct ToolError {
  std::string exception;  // full class name
  std::string message;
  std::string hint;
  std::string trace;  // what its stack trace has beside the frames: lines such as "Caused by: ...\n"

  ToolError(std::string exception_, std::string message_, std::string hint_ = {});
  ToolError(const client::AdminError& e);  // NOLINT(google-explicit-constructor): `std::unexpected(answer.error())`
  // Throwable.toString().
  std::string to_string() const { return message.empty() ? exception : exception + ": " + message; }
};
using Done = std::expected<void, ToolError>;
// As steps end: exit status 0, or the error.
inline std::expected<int, ToolError> status_of(const Done& done) {
  if (!done) return std::unexpected(done.error());
  return 0;
}

inline constexpr Option kBootstrapServerOption{.name = "bootstrap-server",
                                               .kind = ArgKind::kString,
                                               .metavar = "String: server to connect to",
                                               .help = "The brokers to ask, host:port, several separated by commas."};
// The parser gives its value to --bootstrap-server too, and run_tool asks controllers then.
inline constexpr Option kBootstrapControllerOption{
    .name = "bootstrap-controller",
    .kind = ArgKind::kString,
    .metavar = "String: controller to connect to",
    .help =
        "Instead of --bootstrap-server: the controllers of a cluster of Kafka 3.7 or later without ZooKeeper, "
        "which answer when no broker does.",
    .own = true};
// For kz's own words.
inline constexpr Option kLocalServerOption{.name = "bootstrap-server",
                                           .kind = ArgKind::kString,
                                           .metavar = "HOSTS",
                                           .help = "The brokers to ask, host:port, several separated by commas.",
                                           .default_value = "localhost:9092"};
inline constexpr Option kCommandConfigOption{.name = "command-config",
                                             .kind = ArgKind::kString,
                                             .metavar = "String: command config property file",
                                             .help = "A file of properties for the admin client."};
// For every tool that lists or describes.
inline constexpr Option kOutputOption{
    .name = "output",
    .kind = ArgKind::kString,
    .metavar = "String: table|wide|json|jsonl|yaml",
    .help =
        "Print what is listed or described in this form, with keys that stay; errors go to standard error and "
        "give status 1.",
    .short_name = 'o',
    .choices = kFormatNames,
    .own = true};
// run_tool repeats the steps; once they have worked, also when they fail.
inline constexpr Option kWatchOption{
    .name = "watch", .help = "Look again every two seconds, until interrupted.", .own = true};
inline constexpr Option kYesOption{.name = "yes", .help = "Ask no question before what cannot be undone.", .own = true};
inline constexpr Option kDryRunOption{
    .name = "dry-run", .help = "Say what would be done, and do nothing.", .own = true};

// A tool and its user: what was asked for, and where the answer goes. All that the --zookeeper forms have of a Tool.
struct CommandContext {
  const Invocation& invocation;
  const Parsed& options;
  Output& out;
  Format format;  // kClassic without --output

  // Before what cannot be undone. action: "delete 3 topics: a, b, c". With --dry-run it is only told; on a terminal it
  // is asked for, unless the tool was called by the original's name or with --yes. The exit status when the tool is to
  // end here.
  std::optional<int> confirm(const std::string& action);
  // Whether what failed in part ends with status 1 where the original has 0.
  bool strict() const;
  // A line for people. With --output it goes to standard error: programs read the other.
  void remark(std::string_view line);
};
// A tool while it asks brokers.
struct Tool : CommandContext {
  AdminSession& session;

  // A sentence that says so, if the cluster has no such broker.
  std::optional<std::string> missing_broker(BrokerId id);
  // Before a request to one broker. It may be about to start, and is waited for as the original does: a minute long.
  void tell_of_waiting_for(BrokerId id);
};
// Of what somebody typed after a question.
bool means_yes(std::string_view answer);
// By kz's own name, and by the original's where KZ_STRICT_EXIT is set.
bool strict_exit(const Invocation& invocation);
bool strict_exit_wanted();  // the second alone

// Steps work with one session and return the exit status or the error that ended them.
using Steps = std::function<std::expected<int, ToolError>(Tool&)>;
// Prints an error as the original does and returns its exit status; not asked with --output and by kz's own names,
// where errors are a line on standard error and status 1. The hint follows.
using PrintError = std::function<int(Output&, const ToolError&)>;
// servers: --bootstrap-server or what stands for it. Options that were not given count as absent, whether the tool has
// them or not.
int run_tool(const Invocation& invocation, const Parsed& options, const std::string& servers, const Steps& steps,
             const PrintError& print_error);
// The same where the original's main() catches even what is wrong with the client, and prints it as any other error.
int run_caught_tool(const Invocation& invocation, const Parsed& options, const std::string& servers, const Steps& steps,
                    const PrintError& print_error);
// The end of a tool with an error, by the same rules.
int end_with_error(const Invocation& invocation, Output& out, Format format, const ToolError& error,
                   const PrintError& print_error);
// A PrintError for tools that let exceptions pass: `Exception in thread "main" CLASS: MESSAGE`, status 1.
int print_uncaught(Output& out, const ToolError& error);
// One for tools that say "Error while executing WHAT command : MESSAGE" and then print the exception; status 1.
PrintError print_failed_command(std::string what);

}  // namespace kz::cmd
