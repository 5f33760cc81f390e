#include "cmd/cli/command_line.h"

#include <algorithm>
#include <cstdio>

#include "cmd/cli/argparse.h"
#include "cmd/cli/argument_advice.h"
#include "cmd/cli/cli11.h"
#include "cmd/cli/config_toml.h"
#include "cmd/cli/help.h"
#include "cmd/cli/joptsimple.h"
#include "cmd/cli/option_table.h"
#include "core/text/edit_distance.h"
#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

std::optional<UsageError> check_occurrences(const Command& command, const Parsed& parsed) {
  const bool plain = command.grammar == Grammar::kPlain;
  std::string missing;
  for (const Option& o : command.options) {
    const std::string name = o.name;
    if (o.required && !parsed.has(name)) append_separated(missing, ", ", plain ? o.spelled() : name);
    if (o.repeatable || parsed.all(name).size() < 2) continue;
    if (plain) {
      return UsageError{o.spelled() + " was given more than once", "", "keep only one of the values",
                        UsageError::Kind::kRepeatedOption, name};
    }
    return UsageError{"Found multiple arguments for option " + name + ", but you asked for only one",
                      "joptsimple.MultipleArgumentsForOptionException", "", UsageError::Kind::kRepeatedOption, name};
  }
  if (missing.empty()) return std::nullopt;
  return UsageError{plain ? "missing required option " + missing : "Missing required option(s) [" + missing + "]",
                    "joptsimple.MissingRequiredOptionsException", "", UsageError::Kind::kMissingOption};
}

constexpr std::string_view kServerOptions[] = {"bootstrap-server",     "bootstrap-servers", "bootstrap-controller",
                                               "broker-list",          "zookeeper",         "zookeeper.connect",
                                               "authorizer-properties"};

// The hint for a usage error that has none of its own.
std::string default_hint(const Invocation& invocation) {
  const Command& command = *invocation.command;
  // With any argument, run_command() supplies the default address.
  if (needs_bootstrap_server(command) && invocation.args.empty() && configured_servers("bootstrap-server").empty()) {
    return "specify the brokers, for example --bootstrap-server localhost:9092";
  }
  return "`kz help " + std::string(command.name) + "` lists the options";
}

// Follows an error in Apache's format. After a table of options, it repeats the error, which has scrolled away.
void hint_after_apache_error(const Invocation& invocation, std::string_view hint_text, std::string_view repeated = {}) {
  const std::string advice = argument_advice(invocation);
  if (!advice.empty()) return hint(advice);
  if (hint_text.empty() && !repeated.empty()) {
    const auto stray =
        unexpected_argument(*invocation.command, parse_command_line(*invocation.command, invocation.args).parsed);
    if (stray && !stray->hint.empty()) return hint(stray->message + "; " + stray->hint);
  }
  if (!hint_text.empty()) return hint(hint_text);
  repeated = invocation.args.empty() ? "" : trim(repeated.substr(0, repeated.find('\n')));
  if (repeated.ends_with('.')) repeated.remove_suffix(1);
  hint((repeated.empty() ? "" : std::string(repeated) + "; ") + default_hint(invocation));
}

}  // namespace

void apply_configured_defaults(const Command& command, const std::map<std::string, std::string>& configured,
                               ParseOutcome& outcome) {
  Parsed& parsed = outcome.parsed;
  const auto given = [&](std::string_view name) {
    // In log-dirs and reassign-partitions, --broker-list takes broker ids instead of addresses.
    const bool takes_ids = name == "broker-list" && is_listed(command.name, "log-dirs|reassign-partitions");
    return parsed.has(name) && (!takes_ids || parsed.get(name).find_first_not_of("0123456789, ") != std::string::npos);
  };
  // A client property on the command line names the servers too.
  const auto names_servers = [](const std::string& property) { return property.starts_with("bootstrap.servers="); };
  const bool in_properties = std::ranges::any_of(
      words_of("producer-props|producer-property|consumer-property"),
      [&](const std::string& option) { return std::ranges::any_of(parsed.all(option), names_servers); });
  if (given("bootstrap-controller")) {
    if (given("bootstrap-server") || given("zookeeper")) {
      outcome.errors.push_back({"Please specify only one of --bootstrap-server and --bootstrap-controller",
                                "java.lang.IllegalArgumentException", "", UsageError::Kind::kInvalidValue,
                                "bootstrap-controller"});
    }
    parsed.values_["bootstrap-server"] = parsed.all("bootstrap-controller");
  }
  outcome.uses_context = !in_properties && std::none_of(std::begin(kServerOptions), std::end(kServerOptions), given);
  if (!outcome.uses_context) return;
  for (const auto& [name, value] : configured) {
    // Tools reject --zookeeper together with --bootstrap-server, so prefer the brokers.
    if (name == "zookeeper" && configured.contains("bootstrap-server")) continue;
    if (const Option* option = find_option(command, name); option != nullptr && !parsed.has(option->name)) {
      parsed.values_[option->name] = {value};
    }
  }
}

std::string nearest(std::string_view word, const std::vector<std::string>& candidates) {
  std::string best;
  size_t best_distance = std::min((word.size() <= 4 ? 1 : std::max<size_t>(2, word.size() / 3)) + 1, word.size());
  for (const std::string& candidate : candidates) {
    if (const size_t distance = edit_distance(word, candidate); distance < best_distance) {
      best_distance = distance;
      best = candidate;
    }
  }
  return best;
}

ParseOutcome parse_command_line(const Command& command, const std::vector<std::string>& args,
                                const std::map<std::string, std::string>& configured) {
  if (command.grammar == Grammar::kArgparse) return parse_argparse(command, args, configured);
  ParseOutcome outcome;
  if (command.grammar == Grammar::kPlain) {
    outcome = parse_cli11(command, args);
  } else if (command.grammar != Grammar::kRaw) {
    outcome = parse_joptsimple(command, args);
  }
  for (const Option& o : command.options) {
    if (o.default_value[0] != '\0') outcome.parsed.defaults_[o.name] = o.default_value;
  }
  if (command.grammar == Grammar::kRaw) {
    outcome.parsed.words_ = args;
    for (const auto& [name, value] : configured) outcome.parsed.defaults_[name] = value;
    return outcome;
  }
  if (!outcome.errors.empty() || outcome.help || outcome.version) return outcome;
  apply_configured_defaults(command, configured, outcome);
  if (!outcome.errors.empty()) return outcome;
  if (auto error = check_occurrences(command, outcome.parsed)) outcome.errors.push_back(std::move(*error));
  return outcome;
}

std::optional<UsageError> unexpected_argument(const Command& command, const Parsed& parsed) {
  const bool takes_none = command.grammar == Grammar::kJoptUncaught || command.grammar == Grammar::kJoptUsage ||
                          command.grammar == Grammar::kJoptCaught;
  if (!takes_none || parsed.words().empty()) return std::nullopt;
  const std::string& word = parsed.words()[0];
  return UsageError{"'" + word + "' is not an option", "", unknown_option_hint(command, word),
                    UsageError::Kind::kUnexpectedArgument, word};
}

std::string number_format_cause(const std::string& text) {
  const std::string cause = "java.lang.NumberFormatException: For input string: \"" + text + "\"";
  return "joptsimple.internal.ReflectionException: " + cause + "\nCaused by: " + cause;
}

int report_usage_error(const Invocation& invocation, const UsageError& error) {
  const Command& command = *invocation.command;
  if (invocation.by_own_name()) return usage_and_die(invocation, error.message, error.hint);
  if (command.value_error != nullptr && error.is_value_error()) return command.value_error(error);
  if (command.value_error != nullptr && command.grammar == Grammar::kJoptCaught) {
    UsageError without_hint = error;
    without_hint.hint.clear();
    const int status = command.value_error(without_hint);
    hint_after_apache_error(invocation, error.hint);
    return status;
  }
  switch (command.grammar) {
    case Grammar::kArgparse:
      std::fputs(argparse_error(command, error).c_str(), stderr);
      break;
    case Grammar::kJoptUncaught:
    case Grammar::kJoptCaught:
      return throw_usage_error(invocation, error);
    case Grammar::kJoptUsage:
      return usage_and_die(invocation, error.message, error.hint);
    case Grammar::kPlain:
    case Grammar::kRaw:
      std::fprintf(stderr, "kz %s: %s\n", command.name, error.message.c_str());
      break;
  }
  hint_after_apache_error(invocation, error.hint);
  return 1;
}

int throw_usage_error(const Invocation& invocation, const UsageError& error) {
  if (invocation.by_own_name()) return usage_and_die(invocation, error.message, error.hint);
  const bool caught = invocation.command->grammar == Grammar::kJoptCaught;
  const std::string start = caught ? error.message + "\n" : "Exception in thread \"main\" ";
  std::fprintf(stderr, "%s%s: %s\n", start.c_str(), error.exception.c_str(), error.message.c_str());
  if (!error.cause.empty()) std::fprintf(stderr, "Caused by: %s\n", error.cause.c_str());
  if (caught) std::fputs("\n", stderr);
  hint_after_apache_error(invocation, error.hint);
  return 1;
}

int usage_and_die(const Invocation& invocation, std::string_view message, std::string_view hint_text) {
  const Command& command = *invocation.command;
  if (invocation.by_own_name()) {
    const auto length = static_cast<int>(message.find_last_not_of(" \n") + 1);
    std::fprintf(stderr, "kz %s: %.*s\n", command.name, length, message.data());
    if (invocation.args.empty()) {  // run without arguments: show how to use the command
      std::fprintf(stderr, "Usage: kz %s %s\n%s", command.name, command.synopsis, examples(command).c_str());
    }
    hint(hint_text.empty() ? default_hint(invocation) : std::string(hint_text));
  } else if (command.grammar == Grammar::kArgparse) {
    std::fputs(argparse_error(command, {std::string(message)}).c_str(), stderr);
    hint_after_apache_error(invocation, hint_text);
  } else {
    const auto length = static_cast<int>(message.size());
    std::fprintf(stderr, "%.*s\n%s", length, message.data(), option_columns(command).c_str());
    hint_after_apache_error(invocation, hint_text, message);
  }
  return 1;
}

void hint(std::string_view text) { std::fprintf(stderr, "hint: %s\n", std::string(text).c_str()); }

std::optional<std::string> Parsed::maybe(std::string_view name) const {
  const auto it = values_.find(name);
  if (it == values_.end()) return std::nullopt;
  return it->second.empty() ? std::string() : it->second.back();
}

std::string Parsed::get(std::string_view name) const {
  if (auto given = maybe(name)) return *given;
  const auto it = defaults_.find(name);
  return it == defaults_.end() ? std::string() : it->second;
}

std::vector<std::string> Parsed::all(std::string_view name) const {
  const auto it = values_.find(name);
  return it == values_.end() ? std::vector<std::string>{} : it->second;
}

int64_t Parsed::number(std::string_view name) const { return leading_integer<int64_t>(get(name)).value_or(0); }

int32_t Parsed::number32(std::string_view name) const {
  return static_cast<int32_t>(std::clamp<int64_t>(number(name), INT32_MIN, INT32_MAX));
}

}  // namespace kz::cmd
