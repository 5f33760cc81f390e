#include "cmd/cli/joptsimple.h"

#include <optional>

#include "cmd/cli/option_table.h"

namespace kz::cmd {
namespace {

bool looks_like_option(std::string_view word) { return word.size() > 1 && word[0] == '-'; }

// Parses the option at args[i] and its value. Leaves `i` at the last argument that it consumed.
std::optional<UsageError> parse_jopt_option(const Command& command, const std::vector<std::string>& args, size_t& i,
                                            ParseOutcome& out) {
  std::string name = args[i].substr(args[i].starts_with("--") ? 2 : 1);
  std::optional<std::string> value;
  if (const size_t equals = name.find('='); equals != std::string::npos) {
    value = name.substr(equals + 1);
    name.resize(equals);
  }
  const Option* option = find_option(command, name);
  if (option == nullptr) {
    if (name != "help" && name != "version") {
      return UsageError{name + " is not a recognized option", "joptsimple.UnrecognizedOptionException",
                        unknown_option_hint(command, name), UsageError::Kind::kUnknownOption, name};
    }
    (name == "help" ? out.help : out.version) = true;
    return std::nullopt;
  }
  name = option->name;
  std::vector<std::string>& values = out.parsed.values_[name];
  if (option->kind == ArgKind::kFlag) {
    if (value) values = {*value};  // for check_target()
    return std::nullopt;
  }
  if (!value || value->empty()) {
    const bool optional = option->kind == ArgKind::kOptional;
    if (i + 1 < args.size() && !(optional && looks_like_option(args[i + 1]))) {
      value = args[++i];
    } else if (!optional) {
      return UsageError{"Option " + name + " requires an argument", "joptsimple.OptionMissingRequiredArgumentException",
                        "", UsageError::Kind::kMissingValue, name};
    }
  }
  if (const std::string expected = value ? invalid_value_hint(*option, *value) : ""; !expected.empty()) {
    const bool numeric = option->kind == ArgKind::kInt || option->kind == ArgKind::kLong;
    return UsageError{.message = "Cannot parse argument '" + *value + "' of option " + name,
                      .exception = "joptsimple.OptionArgumentConversionException",
                      .hint = expected,
                      .kind = UsageError::Kind::kInvalidValue,
                      .option = name,
                      .cause = numeric ? number_format_cause(*value) : ""};
  }
  values.push_back(value.value_or(""));
  return std::nullopt;
}

}  // namespace

ParseOutcome parse_joptsimple(const Command& command, const std::vector<std::string>& args) {
  ParseOutcome out;
  bool options_ended = false;
  for (size_t i = 0; i < args.size(); ++i) {
    if (options_ended || !looks_like_option(args[i])) {
      out.parsed.words_.push_back(args[i]);
    } else if (args[i] == "--") {
      options_ended = true;
    } else if (auto error = parse_jopt_option(command, args, i, out)) {
      ParseOutcome rejected;
      rejected.errors.push_back(std::move(*error));
      return rejected;
    }
  }
  return out;
}

}  // namespace kz::cmd
