// Describes commands and their options. Parsing, --help, man pages and completions are all derived from these structs.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/text/command_words.h"

namespace kz::cmd {

enum class ArgKind : uint8_t {
  kFlag,      // no value
  kString,    // one value
  kInt,       // a Java int
  kLong,      // a Java long
  kOptional,  // an optional value: "--compression-codec" or "--compression-codec=gzip"
  kWords,     // all arguments up to the next option; Grammar::kArgparse only
};

// What a plain number means in an option's value. Under `kz COMMAND`, the value may instead have a unit: 90s or 50MB.
enum class Unit : uint8_t { kNone, kMilliseconds, kSeconds, kMinutes, kIsoDuration, kBytes };

// For Option::of_sub: the option applies with every verb of its command, and without one.
inline constexpr const char* kEveryVerb = "*";

// One option of one command, declared in the command's source file.
struct Option {
  const char* name;  // long name without dashes
  ArgKind kind = ArgKind::kFlag;
  const char* metavar = "";  // names the value: "HOSTS", or Apache's "Integer: count"; "" = "String"
  const char* help = "";
  const char* default_value = "";    // shown in help and used when the option is absent; "" = none
  bool required = false;             // must be on the command line or in kz.toml
  bool repeatable = false;           // collects all values; otherwise a second value is an error
  const char* deprecated = nullptr;  // if not null, the replacement to recommend; the option still works
  char short_name = 0;               // 'x' for -x
  bool one_dash = false;             // spelled like -server; Grammar::kRaw only
  const char* also = "";             // an alias used by newer releases: "command-config"
  const char* choices = "";          // the allowed values, "table|json"; "" = any
  // The subcommands that accept this option, "a|b": Command::verbs, or those of Grammar::kArgparse. "" = a top-level
  // option, for use without one. A list of verbs can include that use as "(none)". See also kEveryVerb.
  const char* of_sub = "";
  // A kz extension. It is accepted in any position and omitted from Apache's usage text. Grammar::kArgparse: if it is
  // a flag and has `of_sub`, it selects that subcommand.
  bool own = false;
  const char* not_for = "";  // Grammar::kArgparse: the subcommands for which `required` does not apply, "a|b"
  const char* one_of = "";   // Grammar::kArgparse: names a group of options of which exactly one is required
  Unit unit = Unit::kNone;
  char own_short_name = 0;       // a short name that Apache's script does not accept
  const char* own_metavar = "";  // names the value under `kz COMMAND`, if value_name() derives no good name

  std::string spelled() const { return (one_dash ? "-" : "--") + std::string(name); }
  // Returns a copy with `of_sub` set, for an option that several commands share.
  constexpr Option for_verbs(const char* verbs) const {
    Option copy = *this;
    copy.of_sub = verbs;
    return copy;
  }
};

// A parsed command line. Values from kz.toml count as given; Option::default_value does not.
class Parsed {
 public:
  bool has(std::string_view name) const { return values_.find(name) != values_.end(); }
  // Returns the last value given, or the option's default, or "".
  std::string get(std::string_view name) const;
  std::optional<std::string> maybe(std::string_view name) const;  // ignores the default
  std::vector<std::string> all(std::string_view name) const;
  int64_t number(std::string_view name) const;                      // already validated by the parser
  int32_t number32(std::string_view name) const;                    // clamps the value of a kLong
  const std::vector<std::string>& words() const { return words_; }  // non-option arguments, without the Verb

  std::map<std::string, std::vector<std::string>, std::less<>> values_;
  std::map<std::string, std::string, std::less<>> defaults_;
  std::vector<std::string> words_;
};

struct Command;

// Why a command line was rejected. Branch on `kind` and `option`, never on the message.
// Not a Failure, because each parser's style words the error from its kind and option.
struct UsageError {
  enum class Kind : uint8_t {
    kOther,
    kUnknownOption,
    kUnknownSubCommand,
    kUnexpectedArgument,
    kMissingOption,
    kMissingValue,
    kInvalidValue,
    kRepeatedOption,
  };

  std::string message;         // "zookeeper is not a recognized option"
  std::string exception = {};  // the class that Apache's tool throws: "joptsimple.UnrecognizedOptionException"
  std::string hint = {};       // how to fix it, or empty
  Kind kind = Kind::kOther;
  std::string option = {};       // Option::name, or the offending argument if it is not a known option
  std::string sub_command = {};  // the subcommand that was being parsed
  std::string cause = {};        // the rest of Java's stack trace: "CLASS: ...\nCaused by: CLASS: ..."

  // Whether joptsimple reports this error only when the tool reads the option's value.
  bool is_value_error() const { return kind == Kind::kInvalidValue || kind == Kind::kRepeatedOption; }
};

// How the command was invoked. Owned by main().
struct Invocation {
  const Command* command = nullptr;
  std::string called_as;          // the name that selected the command: "kafka-topics.sh" or "topics"
  std::string called_path;        // the program's path, with symbolic links unresolved; locates the installation
  std::vector<std::string> args;  // the unparsed arguments after the command name
  // run_command() sets these, and translates `args` (see own_syntax.h).
  std::string verb{};     // Verb::name, or empty
  std::string context{};  // the context that supplies the address, or empty

  // True for `kz topics`, false for kafka-topics.sh. Under its kz name a command prints short errors instead of
  // reproducing Apache's.
  bool by_own_name() const;
  // The equivalent of a shell script's $0, for usage lines.
  std::string script_name() const { return called_path.ends_with(called_as) ? called_path : "kz " + called_as; }
};

// Selects the parser, and the way that usage errors are printed under Apache's script names. All exit with status 1.
enum class Grammar : uint8_t {
  kJoptUncaught,  // joptsimple; prints `Exception in thread "main" joptsimple...: message` (acls, dump-log)
  kJoptUsage,     // joptsimple; prints the message and all options (console tools)
  kJoptCaught,    // joptsimple; calls Command::value_error, or else prints the message and the exception (topics)
  kArgparse,      // argparse4j; prints the usage and "PROGRAM: error: message" (producer-perf-test)
  kPlain,         // CLI11, for commands that Apache does not have; prints "kz dev: unknown option --x" and a hint
  kRaw,           // the command parses Parsed::words() itself (zk-cli, zk-server, kafka-server-start)
};

// A subcommand under `kz COMMAND`. It has either `run` or `means`. Its options name it in Option::of_sub.
struct Verb {
  const char* name;       // "apply", or "certs renew" for a nested verb; "" applies if no verb is given
  const char* arguments;  // also sets how many there may be: "OLD NEW", "[FILE]", "HOST...", "[HOST...]"
  const char* summary;    // sentences for the help; "" hides the verb
  // Replaces Command::run. The parser has checked the number of arguments, and has rejected other options.
  int (*run)(const Invocation&, const Parsed&) = nullptr;
  // The options of Apache's tool that the verb stands for, "--describe --topic". The arguments become their values,
  // and the tool checks the result.
  const char* means = "";
};

struct Command {
  const char* name;                  // "topics"
  std::vector<const char*> aliases;  // "kafka-topics", "kafka-topics.sh", ...
  const char* summary;               // at most 48 characters, so that `kz help` fits 80 columns
  const char* synopsis;              // the arguments after the name: "--bootstrap-server HOSTS --create ..."
  const char* description;           // paragraphs for help and the man page
  std::span<const Option> options;
  Grammar grammar = Grammar::kPlain;
  int (*run)(const Invocation&, const Parsed&);  // returns the exit status; null if a verb is required
  // Prints a usage error for tools whose Apache version catches the exception and prints it in its own format.
  int (*value_error)(const UsageError&) = nullptr;
  const char* program = "";       // Grammar::kArgparse: the program name in Apache's usage text
  const char* sub_commands = "";  // Grammar::kArgparse: "list|describe"; the chosen one is Parsed::words()[0]
  // Subcommands of newer releases. They are accepted, but omitted from Apache's usage text and errors.
  const char* newer_sub_commands = "";
  const char* sub_metavar = "";  // Grammar::kArgparse: placeholder for the subcommand in the usage; "" = list them
  const char* examples = "";     // at least one complete command line; each ends in a newline
  std::span<const Verb> verbs{};
  const char* nickname = nullptr;  // a shorter name that counts as the command's own: "group"
  // The flags or subcommands that --watch may repeat, "list|describe". "" if the command checks that itself.
  const char* watchable = "";
  bool is_client = true;  // false if an option such as --bootstrap-server names no server to connect to now
};

inline bool Invocation::by_own_name() const { return called_as == command->name; }

// A section of `kz help`.
struct CommandGroup {
  const char* title;
  std::vector<const Command*> commands;
};

// The command table, defined in cmd/table.cc. commands() lists the same commands in the same order, without groups.
std::span<const CommandGroup> command_groups();
std::span<const Command* const> commands();
// Looks up a command by its name or an alias, with or without ".sh". Returns null if there is none.
const Command* find_command(std::string_view name);
bool is_nickname(std::string_view name);

// Prints one `hint:` line to stderr. It follows an error message, which may be Apache's exact text.
void hint(std::string_view text);

// Renders a command for a hint, in backticks. One that connects to brokers gets the options of this process that select
// the cluster; see command_target.h.
std::string suggest(CommandWords command);

}  // namespace kz::cmd
