#include "cmd/cli/cli11.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cctype>
#include <optional>

#include "cmd/cli/option_table.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

// CLI11's exceptions do not identify the option, so the validator stores the details in `invalid`.
void declare_option(CLI::App& app, const Option& o, std::optional<UsageError>& invalid) {
  std::string names = o.spelled();
  if (o.also[0] != '\0') names += ",--" + std::string(o.also);
  if (o.short_name != 0) names += std::string(",-") + o.short_name;
  if (o.kind == ArgKind::kFlag) {
    app.add_flag(names);
    return;
  }
  const auto validate = [&o, &invalid](const std::string& value) {
    std::string expected = invalid_value_hint(o, value);
    if (!expected.empty()) {
      invalid = UsageError{"invalid value '" + value + "' for " + o.spelled(), "", expected,
                           UsageError::Kind::kInvalidValue, o.name};
    }
    return expected;
  };
  app.add_option(names)->expected(o.kind == ArgKind::kOptional ? 0 : 1, 1)->take_all()->check(validate);
}

// Declares each word of the verb's name as a subcommand of the word before it. Parsing appends these words to `chosen`,
// unless they follow another argument. The options stay with `root`, so that they can also precede the verb.
void declare_verb(CLI::App& root, const Verb& verb, std::string& chosen) {
  CLI::App* app = &root;
  for (const std::string& word : words_of(verb.name, ' ')) {
    const auto declared = app->get_subcommands([&](CLI::App* sub) { return sub->get_name() == word; });
    app = declared.empty() ? app->add_subcommand(word) : declared.front();
    app->preparse_callback([&root, &chosen, word](size_t) {
      if (root.remaining_size() == 0) append_separated(chosen, " ", word);
    });
  }
}

// An option consumes the next argument whatever it looks like, so only the last option can lack its value.
UsageError missing_value(const Command& command, const std::string& last_argument) {
  const std::string given = last_argument.substr(0, last_argument.find('='));
  const Option* o = option_named_by(command, given);
  if (o == nullptr) return {given + " requires a value", "", "", UsageError::Kind::kMissingValue, given};
  return {o->spelled() + " requires a value", "", "use " + o->spelled() + " " + value_name(*o),
          UsageError::Kind::kMissingValue, o->name};
}

// Finds an unknown option among the arguments that CLI11 did not consume. The others are the positional arguments. A
// CLI11 positional would not do: it parses "[a,b]" as a list, and `kz doctor` takes log lines.
std::optional<UsageError> check_remaining(const Command& command, const std::vector<std::string>& remaining) {
  for (const std::string& argument : remaining) {
    if (argument.size() < 2 || argument[0] != '-' || std::isdigit(static_cast<unsigned char>(argument[1])) != 0)
      continue;
    const std::string given = argument.substr(0, argument.find('='));
    const std::string name = given.substr(given.starts_with("--") ? 2 : 1);
    return UsageError{"unknown option " + given, "", unknown_option_hint(command, name),
                      UsageError::Kind::kUnknownOption, given};
  }
  return std::nullopt;
}

std::optional<UsageError> check_verb(const Command& command, const std::string& name, const Parsed& parsed) {
  const Verb* verb = find_verb(command, name);
  const std::vector<std::string>& words = parsed.words();
  if (verb == nullptr || name.empty()) {
    const std::vector<std::string> verbs = verbs_of(command, name);
    const std::string near = words.empty() ? "" : nearest(words[0], verbs);
    const std::string advice = near.empty() ? "use one of " + join(verbs, ", ") : "did you mean " + near + "?";
    if (!words.empty()) return UsageError{"unknown verb '" + words[0] + "'", "", advice};
    if (verb == nullptr && (command.run == nullptr || !name.empty()))
      return UsageError{"a verb is required", "", advice};
  }
  for (const Option& o : command.options) {
    if (!parsed.has(o.name) || applies_to(o, name)) continue;
    if (name.empty()) return UsageError{o.spelled() + " requires a verb"};
    return UsageError{o.spelled() + " does not apply to " + name, "",
                      fmt::format("`kz help {} {}` lists the options", command.name, name)};
  }
  if (verb == nullptr) return std::nullopt;
  const std::string usage = "use `" + verb_usage(command, *verb) + "`";
  const std::vector<std::string> expected = words_of(verb->arguments, ' ');
  const auto is_required = [](const std::string& word) { return word != "--" && !word.starts_with('['); };
  if (std::ssize(words) < std::ranges::count_if(expected, is_required))
    return UsageError{name + " requires " + verb->arguments, "", usage};
  if (words.size() <= expected.size() || std::string_view(verb->arguments).contains("...")) return std::nullopt;
  return UsageError{"unexpected argument '" + words[expected.size()] + "'", "", usage};
}

// Returns the arguments before "--". After a subcommand, CLI11 would go on to parse the others as options. "-o=json"
// becomes "--output=json", because CLI11 would take "=json" for the value.
std::vector<std::string> arguments_to_parse(const Command& command, std::vector<std::string> args) {
  size_t i = 0;
  for (; i < args.size() && args[i] != "--"; ++i) {
    const Option* o = option_named_by(command, args[i]);
    if (o == nullptr) continue;
    if (const size_t equals = args[i].find('='); equals == 2) {
      args[i].replace(0, equals, o->spelled());
    } else if (equals == std::string::npos && o->kind != ArgKind::kFlag && o->kind != ArgKind::kOptional) {
      ++i;  // its value
    }
  }
  args.resize(std::min(i, args.size()));
  return args;
}

}  // namespace

ParseOutcome parse_cli11(const Command& command, const std::vector<std::string>& args) {
  std::optional<UsageError> error;
  CLI::App app;
  app.allow_extras()->fallthrough()->require_subcommand(0, 1);  // the subcommands inherit these
  app.set_help_flag("-h,--help");
  app.set_version_flag("--version", std::string(KZ_VERSION));
  for (const Option& o : command.options) declare_option(app, o, error);
  ParseOutcome out;
  for (const Verb& verb : command.verbs) declare_verb(app, verb, out.verb);

  try {
    const std::vector<std::string> head = arguments_to_parse(command, args);
    app.parse(std::vector<std::string>(head.rbegin(), head.rend()));
    out.parsed.words_ = app.remaining(true);
    error = check_remaining(command, out.parsed.words());
    for (size_t i = head.size() + 1; i < args.size(); ++i) out.parsed.words_.push_back(args[i]);
    for (const Option& o : command.options) {
      const CLI::Option* given = app.get_option(o.spelled());
      if (given->count() == 0) continue;
      if (o.kind != ArgKind::kFlag) {
        out.parsed.values_[o.name] = given->results();
      } else if (given->as<bool>()) {
        out.parsed.values_[o.name] = {};
      }
    }
    if (!error && !command.verbs.empty()) error = check_verb(command, out.verb, out.parsed);
  } catch (const CLI::CallForHelp&) {
    out.help = true;
  } catch (const CLI::CallForVersion&) {
    out.version = true;
  } catch (const CLI::ArgumentMismatch&) {
    error = missing_value(command, args.back());
  } catch (const CLI::ParseError& e) {
    if (!error) error = UsageError{e.what()};
  }
  if (error) out.errors.push_back(std::move(*error));
  return out;
}

}  // namespace kz::cmd
