// Parses a command's arguments according to its option table and grammar, and reports usage errors.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/cli/command.h"

namespace kz::cmd {

// Every command accepts --help and --version. If either is present, the other fields may be incomplete.
struct ParseOutcome {
  Parsed parsed;
  std::string verb;  // Verb::name, or empty; with `help`, perhaps only its first words
  bool help = false;
  bool version = false;
  bool uses_context = true;        // the command line names no server, so the kz.toml context applies
  std::vector<UsageError> errors;  // at most one
};

// `configured` holds the values from kz.toml; see apply_configured_defaults().
ParseOutcome parse_command_line(const Command& command, const std::vector<std::string>& args,
                                const std::map<std::string, std::string>& configured = {});

// Adds the values from kz.toml for options that the command line omits. Any server on the command line disables the
// whole context, so that its credentials are never sent to a different cluster.
void apply_configured_defaults(const Command& command, const std::map<std::string, std::string>& configured,
                               ParseOutcome& outcome);

// Returns an error for the first non-option argument of a joptsimple command. Apache's tools ignore such arguments.
std::optional<UsageError> unexpected_argument(const Command& command, const Parsed& parsed);

// Returns the UsageError::cause for an option value that is not a number.
std::string number_format_cause(const std::string& text);

// The next three functions print a usage error and return the exit status. Under the command's kz name they all print
// one line and a hint. Under an Apache script name they differ.

// Prints the error in the format that the command's grammar specifies.
int report_usage_error(const Invocation& invocation, const UsageError& error);

// Prints the error as an uncaught exception: `Exception in thread "main" ...`.
int throw_usage_error(const Invocation& invocation, const UsageError& error);

// Prints the message and all options, like CommandLineUtils.printUsageAndDie @ 3.4.0.
int usage_and_die(const Invocation& invocation, std::string_view message, std::string_view hint_text = {});

// Returns the candidate with the smallest edit distance to `word`, or "" if none is close.
std::string nearest(std::string_view word, const std::vector<std::string>& candidates);

}  // namespace kz::cmd
