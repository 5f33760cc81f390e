// Generates --help, man pages, shell completions and the Markdown command reference from the command table.
#pragma once
#include <string>
#include <vector>

#include "cmd/cli/command.h"

namespace kz::cmd {

// The `Option` and `Description` columns in joptsimple's layout, 80 columns wide.
std::string option_columns(const Command& command);
// Whether the command has a --bootstrap-server option without a default. Its examples omit that option.
bool needs_bootstrap_server(const Command& command);
// A note that explains the omitted --bootstrap-server.
inline constexpr const char* kExamplesNote = "add -b HOST:PORT unless kz.toml or localhost:9092 applies";
// The "Examples" section of the help. Long lines are continued with a backslash.
std::string examples(const Command& command);
inline constexpr const char* kSharedOptionsNote =
    "As `kz COMMAND`, the tools also take --context NAME to select a cluster, --timeout DURATION to give up after that "
    "long without progress, and -y to skip confirmations. Durations and sizes may have units: 90s, 1h30m, 3d, 50MB.";

// The part of the help or the man page that describes one verb.
struct HelpSection {
  std::string usage;  // "kz topics create TOPIC"
  std::string text;
  std::vector<const Option*> options;
};
// Returns a section for each verb, with the options that only it has, and then one without `usage` for all others.
std::vector<HelpSection> help_sections(const Command& command);
// Such as "-b, --bootstrap-server HOSTS".
std::string option_usage(const Command& command, const Option& option);
// The option's help, with its default and its alias.
std::string option_description(const Option& option);

// `kz help COMMAND [VERB]`.
std::string command_help(const Command& command, std::string_view verb_name = {});
// --help. Under an Apache script name, it has option_columns() and no verbs.
std::string command_help(const Invocation& invocation);
// For the commands that parse their own arguments.
inline bool is_help_option(std::string_view word) { return word == "--help" || word == "-h"; }
// `kz help`.
std::string overview();

// man/kz-COMMAND.1 and man/kz.1, in roff.
std::string man_page(const Command& command);
std::string man_overview();
// The command reference: one Markdown table per group.
std::string markdown_commands();

// completions/kz.bash, _kz (zsh) and kz.fish. Each covers kz and all script names.
std::string bash_completion();
std::string zsh_completion();
// `takes_no_file` identifies the options for which fish must not offer file names.
std::string fish_completion(bool (*takes_no_file)(const Command&, const Option&));

}  // namespace kz::cmd
