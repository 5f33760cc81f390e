#include "cmd/cli/cli11.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cctype>
#include <optional>

#include "cmd/cli/option_table.h"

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

// An option consumes the next argument whatever it looks like, so only the last option can lack its value.
UsageError missing_value(const Command& command, const std::string& last_argument) {
  const std::string given = last_argument.substr(0, last_argument.find('='));
  const Option* o = find_option(command, given.substr(std::min(given.find_first_not_of('-'), given.size())));
  if (o == nullptr) return {given + " requires a value", "", "", UsageError::Kind::kMissingValue, given};
  const std::string placeholder = o->choices[0] != '\0' ? o->choices : o->metavar;
  return {o->spelled() + " requires a value", "", "use " + o->spelled() + " <" + placeholder + ">",
          UsageError::Kind::kMissingValue, o->name};
}

// Splits the arguments that CLI11 did not consume into positional arguments and unknown options. A CLI11 positional
// would not do: it parses "[a,b]" as a list, and `kz doctor` takes log lines.
std::optional<UsageError> take_positionals(const Command& command, const CLI::App& app, Parsed& parsed) {
  bool options_ended = false;
  for (const std::string& argument : app.remaining()) {
    const bool is_option =
        argument.size() > 1 && argument[0] == '-' && std::isdigit(static_cast<unsigned char>(argument[1])) == 0;
    if (options_ended || !is_option) {
      parsed.words_.push_back(argument);
    } else if (argument == "--") {
      options_ended = true;
    } else {
      const std::string given = argument.substr(0, argument.find('='));
      const std::string name = given.substr(given.starts_with("--") ? 2 : 1);
      return UsageError{"unknown option " + given, "", unknown_option_hint(command, name),
                        UsageError::Kind::kUnknownOption, given};
    }
  }
  return std::nullopt;
}

// Returns the arguments in reverse, as CLI11 expects them. "-o=json" becomes "--output=json", because CLI11 would take
// "=json" for the value.
std::vector<std::string> reversed_arguments(const Command& command, const std::vector<std::string>& args) {
  std::vector<std::string> out(args.rbegin(), args.rend());
  for (std::string& argument : out) {
    for (const Option& o : command.options) {
      if (o.short_name != 0 && argument.starts_with(std::string{'-', o.short_name, '='})) {
        argument = o.spelled() + argument.substr(2);
      }
    }
  }
  return out;
}

}  // namespace

ParseOutcome parse_cli11(const Command& command, const std::vector<std::string>& args) {
  std::optional<UsageError> error;
  CLI::App app;
  app.allow_extras();
  app.set_help_flag("-h,--help");
  app.set_version_flag("--version", std::string(KZ_VERSION));
  for (const Option& o : command.options) declare_option(app, o, error);

  ParseOutcome out;
  try {
    app.parse(reversed_arguments(command, args));
    error = take_positionals(command, app, out.parsed);
    for (const Option& o : command.options) {
      const CLI::Option* given = app.get_option(o.spelled());
      if (given->count() == 0) continue;
      if (o.kind != ArgKind::kFlag) {
        out.parsed.values_[o.name] = given->results();
      } else if (given->as<bool>()) {
        out.parsed.values_[o.name] = {};
      }
    }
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
