// From argv to Parsed, by the option table and the original's grammar (joptsimple 5.0.4 as Kafka's tools use it).
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/cli/command.h"

namespace kz::cmd {

// Parses args by the table. --help and --version are known to every command and reported through `special`.
struct ParseOutcome {
  Parsed parsed;
  bool help = false;
  bool version = false;
  bool uses_context = true;        // no server was given: those of kz.toml's context count
  std::vector<UsageError> errors;  // at most one
};
// Options that the command line left out, by kz.toml. A server given on the command line, in whatever form, puts the
// context aside, so that nobody's records, or passwords, go to another cluster than was named.
void fill_in(const Command& command, const std::map<std::string, std::string>& configured, ParseOutcome& outcome);
// configured: for fill_in().
ParseOutcome parse_command_line(const Command& command, const std::vector<std::string>& args,
                                const std::map<std::string, std::string>& configured = {});

// The first word that is no option, for commands that take none (Kafka's tools pass over it).
std::optional<UsageError> stray_word(const Command& command, const Parsed& parsed);

// UsageError::cause of a text where a number belongs.
std::string no_number(const std::string& text);

// Prints a usage error and returns the exit status: by the original's name as the command's grammar asks, by kz's own
// as one line and a hint.
int report_usage_error(const Invocation& invocation, const UsageError& error);

// The same for what is wrong with the options together where the original throws: `Exception in thread "main" ...`.
int throw_usage_error(const Invocation& invocation, const UsageError& error);

// The same where it prints them all: by the original's name the message and all options
// (CommandLineUtils.printUsageAndDie @ 3.4.0).
int usage_and_die(const Invocation& invocation, std::string_view message, std::string_view hint_text = {});

// The candidate closest to `word` by edit distance, or "" when none is near.
std::string nearest(std::string_view word, const std::vector<std::string>& candidates);

}  // namespace kz::cmd
