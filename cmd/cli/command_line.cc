// Source of the grammar: joptsimple 5.0.4 OptionParser with abbreviations off; CommandLineUtils @ Kafka 3.4.0.
#include "cmd/cli/command_line.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <cstdio>

#include "cmd/cli/argparse.h"
#include "cmd/cli/help.h"

namespace kz::cmd {
namespace {

const Option* find_option(const Command& command, std::string_view name) {
  for (const Option& o : command.options) {
    if (name == o.name || (o.also[0] != '\0' && name == o.also)) return &o;
    if (o.short_name != 0 && name.size() == 1 && name[0] == o.short_name) return &o;
  }
  return nullptr;
}

bool looks_like_option(std::string_view word) { return word.size() > 1 && word[0] == '-'; }

bool number_fits(const Option& option, const std::string& text) {
  int64_t value = 0;
  const char* first = text.c_str() + (text.size() > 1 && text[0] == '+' ? 1 : 0);
  const char* last = text.c_str() + text.size();
  const auto [end, error] = std::from_chars(first, last, value);
  if (error != std::errc{} || end != last || text.empty()) return false;
  return option.kind == ArgKind::kLong || (value >= INT32_MIN && value <= INT32_MAX);
}

bool is_choice(const Option& option, std::string_view value) {
  const std::string all = "|" + std::string(option.choices) + "|";
  return all == "||" || (!value.empty() && all.find("|" + std::string(value) + "|") != std::string::npos);
}

std::vector<std::string> option_names(const Command& command) {
  std::vector<std::string> names{"help", "version"};
  for (const Option& o : command.options) names.emplace_back(o.name);
  return names;
}

UsageError unknown_option(const Command& command, const std::string& name) {
  const std::string near = nearest(name, option_names(command));
  std::string hint_text = near.empty() ? "" : "did you mean --" + near + "?";
  if (name == "zookeeper" && find_option(command, "bootstrap-server") != nullptr) {  // as before Kafka 2
    hint_text = "this is asked of the brokers: --bootstrap-server localhost:9092";
  }
  for (const Option& o : command.options) {
    if (near.empty() && o.kind != ArgKind::kFlag && name.starts_with(o.name)) {
      hint_text = "a space is missing: " + o.spelled() + " " + name.substr(std::string_view(o.name).size());
    }
  }
  return {name + " is not a recognized option", "joptsimple.UnrecognizedOptionException", std::move(hint_text)};
}

// The words that CLI11 sees: every option as --name or --name=value, whatever dashes and spacing the user chose.
struct Normalised {
  std::vector<std::string> options;
  std::vector<std::string> words;
  bool help = false;
  bool version = false;
};

std::optional<UsageError> normalise(const Command& command, const std::vector<std::string>& args, Normalised& out) {
  for (size_t i = 0; i < args.size(); ++i) {
    const std::string& arg = args[i];
    if (arg == "--") {
      out.words.insert(out.words.end(), args.begin() + static_cast<std::ptrdiff_t>(i) + 1, args.end());
      break;
    }
    if (!looks_like_option(arg)) {
      out.words.push_back(arg);
      continue;
    }
    std::string name = arg.substr(arg.starts_with("--") ? 2 : 1);
    std::optional<std::string> value;
    if (const size_t eq = name.find('='); eq != std::string::npos) {
      value = name.substr(eq + 1);
      name.resize(eq);
    }
    const Option* option = find_option(command, name);
    if (option == nullptr) {
      if (name == "help" || (name == "h" && command.grammar == Grammar::kPlain)) {
        out.help = true;
        continue;
      }
      if (name == "version") {
        out.version = true;
        continue;
      }
      return unknown_option(command, name);
    }
    if (option->kind == ArgKind::kFlag) {
      out.options.push_back("--" + std::string(option->name));
      continue;
    }
    if (!value || value->empty()) {
      if (option->kind == ArgKind::kOptional) {
        if (i + 1 < args.size() && !looks_like_option(args[i + 1])) value = args[++i];
      } else if (i + 1 < args.size()) {
        value = args[++i];
      } else {
        return UsageError{"Option " + std::string(option->name) + " requires an argument",
                          "joptsimple.OptionMissingRequiredArgumentException", ""};
      }
    }
    if ((option->kind == ArgKind::kInt || option->kind == ArgKind::kLong) && !number_fits(*option, *value)) {
      return UsageError{"Cannot parse argument '" + *value + "' of option " + option->name,
                        "joptsimple.OptionArgumentConversionException",
                        std::string_view(option->name).ends_with("port") ? "a port is a number from 0 to 65535"
                        : option->kind == ArgKind::kInt ? "a whole number from -2147483648 to 2147483647 is needed"
                                                        : "a whole number is needed",
                        true,
                        {},
                        no_number(*value)};
    }
    if (value && !is_choice(*option, *value)) {
      return UsageError{"Cannot parse argument '" + *value + "' of option " + option->name,
                        "joptsimple.OptionArgumentConversionException",
                        "one of these is needed: " + std::string(option->choices), true};
    }
    out.options.push_back("--" + std::string(option->name) + "=" + value.value_or(""));
  }
  return std::nullopt;
}

// CLI11 stores what was given; types were checked above because its texts are not the original's.
void collect(const Command& command, const std::vector<std::string>& options, Parsed& parsed) {
  CLI::App app;
  app.set_help_flag();
  std::map<std::string, std::vector<std::string>> values;
  std::map<std::string, bool> flags;
  for (const Option& o : command.options) {
    const std::string name = "--" + std::string(o.name);
    if (o.kind == ArgKind::kFlag) {
      app.add_flag(name, flags[o.name]);
    } else {
      app.add_option(name, values[o.name])->expected(0, 1)->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
    }
  }
  std::vector<std::string> reversed(options.rbegin(), options.rend());  // CLI11 takes its arguments from the back
  app.parse(reversed);
  for (const auto& [name, given] : flags) {
    if (app.count("--" + name) > 0) parsed.values_[name];
  }
  for (auto& [name, given] : values) {
    if (app.count("--" + name) > 0) parsed.values_[name] = std::move(given);
  }
}

// What helps with options that do not go together, where nothing better is known.
std::string usual_hint(const Invocation& invocation, std::string_view message) {
  const bool names_servers =
      std::ranges::any_of(invocation.args, [](const std::string& arg) { return arg.starts_with("--bootstrap"); });
  if (!names_servers && message.find("bootstrap-server") != std::string_view::npos) {
    return "for example --bootstrap-server localhost:9092";
  }
  return "`kz help " + std::string(invocation.command->name) + "` lists the options";
}

constexpr std::string_view kServerOptions[] = {"bootstrap-server", "bootstrap-servers", "bootstrap-controller",
                                               "broker-list",      "zookeeper",         "authorizer-properties"};

}  // namespace

void fill_in(const Command& command, const std::map<std::string, std::string>& configured, ParseOutcome& outcome) {
  Parsed& parsed = outcome.parsed;
  const auto given = [&](std::string_view name) {
    // log-dirs and reassign-partitions take ids of brokers by the name that elsewhere takes their addresses.
    return parsed.has(name) &&
           (name != "broker-list" || parsed.get(name).find_first_not_of("0123456789, ") != std::string::npos);
  };
  // producer-perf-test may have its servers among them.
  const auto names_servers = [](const std::string& property) { return property.starts_with("bootstrap.servers="); };
  const bool in_properties = find_option(command, "producer-props") != nullptr &&
                             std::ranges::any_of(parsed.all("producer-props"), names_servers);
  if (given("bootstrap-controller")) {
    if (given("bootstrap-server") || given("zookeeper")) {
      outcome.errors.push_back({"Please specify only one of --bootstrap-server and --bootstrap-controller",
                                "java.lang.IllegalArgumentException", "", true});
    }
    parsed.values_["bootstrap-server"] = parsed.all("bootstrap-controller");
  }
  outcome.uses_context = !in_properties && std::none_of(std::begin(kServerOptions), std::end(kServerOptions), given);
  if (!outcome.uses_context) return;
  for (const auto& [name, value] : configured) {
    // One server option is enough, and two contradict each other: the brokers come first.
    if (name == "zookeeper" && configured.contains("bootstrap-server")) continue;
    if (const Option* option = find_option(command, name); option != nullptr && !parsed.has(option->name)) {
      parsed.values_[option->name] = {value};
    }
  }
}

std::string nearest(std::string_view word, const std::vector<std::string>& candidates) {
  std::string best;
  size_t best_distance = std::max<size_t>(2, word.size() / 3) + 1;
  for (const std::string& candidate : candidates) {
    std::vector<size_t> row(candidate.size() + 1);
    for (size_t j = 0; j <= candidate.size(); ++j) row[j] = j;
    for (size_t i = 1; i <= word.size(); ++i) {
      size_t diagonal = row[0];
      row[0] = i;
      for (size_t j = 1; j <= candidate.size(); ++j) {
        const size_t substituted = diagonal + (word[i - 1] == candidate[j - 1] ? 0 : 1);
        diagonal = row[j];
        row[j] = std::min({row[j] + 1, row[j - 1] + 1, substituted});
      }
    }
    if (row.back() < best_distance) {
      best_distance = row.back();
      best = candidate;
    }
  }
  return best;
}

ParseOutcome parse_command_line(const Command& command, const std::vector<std::string>& args,
                                const std::map<std::string, std::string>& configured) {
  if (command.grammar == Grammar::kArgparse) return parse_argparse(command, args, configured);
  ParseOutcome outcome;
  for (const Option& o : command.options) {
    if (o.default_value[0] != '\0') outcome.parsed.defaults_[o.name] = o.default_value;
  }
  if (command.grammar == Grammar::kRaw) {
    outcome.parsed.words_ = args;
    for (const auto& [name, value] : configured) outcome.parsed.defaults_[name] = value;
    return outcome;
  }
  Normalised normal;
  if (auto error = normalise(command, args, normal)) {
    outcome.errors.push_back(std::move(*error));
    return outcome;
  }
  outcome.help = normal.help;
  outcome.version = normal.version;
  if (outcome.help || outcome.version) return outcome;
  outcome.parsed.words_ = std::move(normal.words);
  collect(command, normal.options, outcome.parsed);
  fill_in(command, configured, outcome);
  if (!outcome.errors.empty()) return outcome;
  std::string missing;
  for (const Option& o : command.options) {
    const auto it = outcome.parsed.values_.find(o.name);
    if (o.required && it == outcome.parsed.values_.end())
      missing += (missing.empty() ? "" : ", ") + std::string(o.name);
    if (it != outcome.parsed.values_.end() && !o.repeatable && it->second.size() > 1) {
      outcome.errors.push_back(
          {"Found multiple arguments for option " + std::string(o.name) + ", but you asked for only one",
           "joptsimple.MultipleArgumentsForOptionException", "", true});
      return outcome;
    }
  }
  if (!missing.empty()) {
    outcome.errors.push_back(
        {"Missing required option(s) [" + missing + "]", "joptsimple.MissingRequiredOptionsException", ""});
  }
  return outcome;
}

std::optional<UsageError> stray_word(const Command& command, const Parsed& parsed) {
  const bool takes_none = command.grammar == Grammar::kJoptUncaught || command.grammar == Grammar::kJoptUsage ||
                          command.grammar == Grammar::kJoptCaught;
  if (!takes_none || parsed.words().empty()) return std::nullopt;
  const std::string& word = parsed.words()[0];
  const std::string near = nearest(word, option_names(command));
  return UsageError{"'" + word + "' is not an option", "", near.empty() ? "" : "did you mean --" + near + "?"};
}

std::string no_number(const std::string& text) {
  const std::string cause = "java.lang.NumberFormatException: For input string: \"" + text + "\"";
  return "joptsimple.internal.ReflectionException: " + cause + "\nCaused by: " + cause;
}

int report_usage_error(const Invocation& invocation, const UsageError& error) {
  const Command& command = *invocation.command;
  if (invocation.by_own_name()) return usage_and_die(invocation, error.message, error.hint);
  const bool caught = command.grammar == Grammar::kJoptCaught || command.grammar == Grammar::kArgparse;
  if (command.value_error != nullptr && (error.of_value || caught)) {
    return command.value_error(error);
  }
  switch (command.grammar) {
    case Grammar::kArgparse:
      std::fputs(argparse_error(command, error.message, error.sub_command).c_str(), stderr);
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
  if (!error.hint.empty()) hint(error.hint);
  return 1;
}

int throw_usage_error(const Invocation& invocation, const UsageError& error) {
  if (invocation.by_own_name()) return usage_and_die(invocation, error.message, error.hint);
  std::fprintf(stderr, "Exception in thread \"main\" %s: %s\n", error.exception.c_str(), error.message.c_str());
  if (!error.cause.empty()) std::fprintf(stderr, "Caused by: %s\n", error.cause.c_str());
  if (!error.hint.empty()) hint(error.hint);
  return 1;
}

int usage_and_die(const Invocation& invocation, std::string_view message, std::string_view hint_text) {
  const Command& command = *invocation.command;
  if (invocation.by_own_name()) {
    const auto length = static_cast<int>(message.find_last_not_of(" \n") + 1);
    std::fprintf(stderr, "kz %s: %.*s\n", command.name, length, message.data());
    if (invocation.args.empty()) {  // who types the name alone wants to know how to go on
      std::fprintf(stderr, "Usage: kz %s %s\n%s", command.name, command.synopsis, examples(command).c_str());
    }
    hint(hint_text.empty() ? usual_hint(invocation, message) : std::string(hint_text));
  } else if (command.grammar == Grammar::kArgparse) {
    std::fputs(argparse_error(command, message).c_str(), stderr);
    if (!hint_text.empty()) hint(hint_text);
  } else {
    const auto length = static_cast<int>(message.size());
    std::fprintf(stderr, "%.*s\n%s", length, message.data(), option_columns(command).c_str());
    if (!hint_text.empty()) hint(hint_text);
  }
  return 1;
}

void hint(std::string_view text) { std::fprintf(stderr, "hint: %.*s\n", static_cast<int>(text.size()), text.data()); }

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

int64_t Parsed::number(std::string_view name) const {
  const std::string text = get(name);
  int64_t value = 0;
  std::from_chars(text.data() + (!text.empty() && text[0] == '+' ? 1 : 0), text.data() + text.size(), value);
  return value;
}

}  // namespace kz::cmd
