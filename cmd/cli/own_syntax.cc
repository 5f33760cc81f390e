#include "cmd/cli/own_syntax.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "cmd/cli/command_line.h"
#include "cmd/cli/config_toml.h"
#include "cmd/cli/option_table.h"
#include "core/text/byte_size.h"
#include "core/text/duration.h"
#include "core/text/escape.h"
#include "core/text/join.h"
#include "core/text/number.h"

namespace kz::cmd {
namespace {

using WordList = std::vector<std::string>;
using Translated = std::expected<void, UsageError>;

bool starts_with_dash(std::string_view word) { return word.size() > 1 && word[0] == '-'; }

// One argument of a verb: "TOPIC", "[TOPIC]" or "TOPIC...".
struct Placeholder {
  const Option* option = nullptr;
  bool optional = false, repeated = false;
};

// The options in Verb::means that take a value receive the arguments, in order.
std::vector<Placeholder> placeholders_of(const Command& command, const Verb& verb) {
  const WordList usage = words_of(verb.arguments, ' ');
  std::vector<Placeholder> out;
  for (const std::string& word : words_of(verb.means, ' ')) {
    const Option* option = option_named_by(command, word);
    if (option == nullptr || option->kind == ArgKind::kFlag) continue;
    const std::string& name = usage.at(out.size());
    out.push_back({option, name.starts_with('['), name.contains("...")});
  }
  return out;
}

// An option that cannot be repeated takes a list, in which a value with commas needs brackets.
std::string list_item(const std::string& word) {
  const size_t equals = word.find('=');
  const bool list =
      equals != std::string::npos && word.contains(',') && word.find('=', equals + 1) == std::string::npos;
  return list && !word.ends_with(']') ? word.substr(0, equals + 1) + "[" + word.substr(equals + 1) + "]" : word;
}

// Returns the value as the number that the option takes, or unchanged if it has no unit of the option's kind.
std::expected<std::string, UsageError> without_unit(const Option& option, const std::string& value) {
  if (option.unit == Unit::kNone) return value;
  if (option.unit == Unit::kBytes) {
    const auto bytes = parse_byte_rate(value);
    return bytes ? std::to_string(*bytes) : value;
  }
  const auto duration_ms = parse_duration_ms(value);
  if (!duration_ms) return value;
  if (option.unit == Unit::kIsoDuration) return fmt::format("PT{}.{:03}S", *duration_ms / 1000, *duration_ms % 1000);
  const int64_t unit_ms = option.unit == Unit::kMinutes ? 60'000 : option.unit == Unit::kSeconds ? 1000 : 1;
  if (*duration_ms % unit_ms == 0) return std::to_string(*duration_ms / unit_ms);
  return std::unexpected(UsageError{fmt::format("invalid value '{}' for {}", value, option.spelled()), "",
                                    "use a multiple of " + std::string(unit_ms == 1000 ? "1s" : "1m")});
}

class Translator {
 public:
  explicit Translator(const Invocation& invocation)
      : command_(*invocation.command), args_(invocation.args), own_name_(invocation.by_own_name()) {}

  std::expected<Translation, UsageError> translate() {
    const bool has_verbs = own_name_ && command_.grammar != Grammar::kPlain && !command_.verbs.empty();
    bool in_command = false;
    while (next_ < args_.size() && args_[next_] != "--") {
      const std::string& word = args_[next_++];
      // These are the data or the options of a zk-cli command.
      const bool is_data = in_command && (!own_name_ || word == "-y" || word.starts_with("-b"));
      if (starts_with_dash(word) && !is_data) {
        KZ_RETURN_IF_ERROR(add_option(own_name_ ? with_separate_value(word) : word));
      } else {
        in_command = command_.grammar == Grammar::kRaw;
        (has_verbs ? words_ : out_.args).push_back(word);
      }
    }
    if (!words_.empty()) KZ_RETURN_IF_ERROR(expand_verb());
    out_.args.insert(out_.args.end(), args_.begin() + static_cast<std::ptrdiff_t>(next_), args_.end());
    return std::move(out_);
  }

 private:
  // Turns -p3 into -p=3, and -ojson into -o=json. Other words with one dash may abbreviate a long option.
  std::string with_separate_value(const std::string& word) const {
    const std::string name = word.substr(0, 2), value = word.substr(2);
    if (command_.grammar == Grammar::kPlain || command_.grammar == Grammar::kRaw || value.empty()) return word;
    if (name == "-o" && (value == "json" || value == "yaml")) return "--output=" + value;
    const bool number = value.find_first_not_of("0123456789") == std::string::npos;
    return number && long_name(name) != name ? name + "=" + value : word;
  }

  // Adds the option and consumes its value.
  Translated add_option(std::string word) {
    const size_t equals = std::min(word.find('='), word.size());
    std::string name = word.substr(0, equals);
    std::optional<std::string> value;
    if (equals < word.size()) value = word.substr(equals + 1);
    const auto take_value = [&] {
      if (!value && next_ < args_.size()) value = args_[next_++];
    };
    if (name == "--context") return take_value(), set_context(value.value_or(""));
    if (own_name_) name = long_name(name);
    const Option* option = option_named_by(command_, name);
    if (own_name_ && name == "--yes" && option == nullptr) return {};  // this command asks nothing
    if (own_name_ && name == "--timeout" && connects(command_)) {
      take_value();
      if (const auto timeout_ms = parse_duration_ms(value.value_or("")); timeout_ms > 0) {
        out_.timeout = ms(*timeout_ms);
        if (option == nullptr || option->unit == Unit::kNone) return {};
      } else if (option == nullptr) {
        return std::unexpected(UsageError{"invalid value '" + value.value_or("") + "' for --timeout", "",
                                          "expected a duration with a unit, such as 500ms, 10s or 2m"});
      } else if (const auto plain = parse_java_integer<int32_t>(value.value_or(""));
                 plain > 0 && option->unit == Unit::kMilliseconds) {
        out_.timeout = ms(*plain);
      }
    }
    // The parser reports an unknown option, or shows the help.
    parser_decides_ = parser_decides_ || option == nullptr;
    const bool absent = option != nullptr && option->kind == ArgKind::kOptional && next_ < args_.size() &&
                        starts_with_dash(args_[next_]);
    if (option != nullptr && option->kind != ArgKind::kFlag && !absent) take_value();
    if (own_name_ && option != nullptr && value) {
      KZ_TRY(value, without_unit(*option, *value));
    }
    const bool attached = equals < word.size();
    out_.args.push_back(attached ? name + "=" + *value : name);
    if (value && !attached) out_.args.push_back(*value);
    return {};
  }

  std::string long_name(const std::string& name) const {
    if (name.size() != 2 || find_option(command_, name.substr(1)) != nullptr) return name;
    for (const Option& option : command_.options) {
      if (name[1] == short_name_of(command_, option)) return option.spelled();
    }
    if (name == "-h" && command_.grammar != Grammar::kRaw) return "--help";
    return name == "-y" ? "--yes" : name;
  }

  Translated set_context(const std::string& name) {
    if (!reads_config(command_) || std::string_view(command_.name) == "dev") {
      return std::unexpected(UsageError{"--context does not apply to this command"});
    }
    if (name.empty() || starts_with_dash(name) || (out_.context && *out_.context != name)) {
      return std::unexpected(UsageError{"--context requires one name", "java.lang.IllegalArgumentException",
                                        "`kz context list` lists the contexts"});
    }
    out_.context = name;
    return {};
  }

  Translated expand_verb() {
    const Verb* verb = find_verb(command_, words_.front());
    if (verb != nullptr) out_.verb = verb->name;
    if (verb != nullptr && verb->run != nullptr) return {};
    Translated expanded = verb != nullptr ? add_verb(*verb) : unknown_verb();
    return parser_decides_ ? Translated() : expanded;
  }

  Translated unknown_verb() const {
    const WordList verbs = verbs_of(command_);
    for (const Command* other : commands()) {
      // `kz groups reset`: kafka-groups.sh has only --list.
      if (other->nickname == nullptr || other->nickname + std::string("s") != command_.name ||
          find_verb(*other, words_.front()) == nullptr)
        continue;
      return std::unexpected(UsageError{
          "this command has no verb " + words_.front(), "",
          fmt::format("did you mean `kz {} {}`?", other->nickname, join(words_, " ", shell_quote_for_display))});
    }
    // A word with a dot is probably a configuration key: `kz config retention.ms`.
    const bool is_key = words_.front().contains('.') && find_verb(command_, "explain") != nullptr;
    const std::string near = is_key ? "explain " + words_.front() : nearest(words_.front(), verbs);
    const std::string option = unknown_option_hint(command_, words_.front());
    return std::unexpected(UsageError{"'" + words_.front() + "' is neither a verb nor an option", "",
                                      !near.empty()     ? fmt::format("did you mean `kz {} {}`?", command_.name, near)
                                      : !option.empty() ? option
                                                        : "the verbs are " + join(verbs, ", ")});
  }

  Translated add_verb(const Verb& verb) {
    const std::string usage = "use `" + verb_usage(command_, verb) + "`";
    WordList added{words_of(verb.means, ' ').front()};
    auto word = words_.begin() + 1;
    for (const Placeholder& p : placeholders_of(command_, verb)) {
      const std::string name = p.option->spelled();
      const auto gives_option = [&](const std::string& a) {
        return a == name || a.starts_with(name + "=") || a == fmt::format("--all-{}s", p.option->name);
      };
      if (word == words_.end()) {
        if (p.optional || std::ranges::any_of(out_.args, gives_option)) continue;
        return std::unexpected(UsageError{words_.front() + " needs another argument", "",
                                          fmt::format("{}, or {} with options", usage, added.front())});
      }
      const std::ranges::subrange values(word, p.repeated ? words_.end() : word + 1);
      word = values.end();
      if (p.option->repeatable) {
        for (const std::string& value : values) added.insert(added.end(), {name, value});
      } else {
        added.insert(added.end(), {name, join(values, ",", list_item)});
      }
    }
    if (word != words_.end()) return std::unexpected(UsageError{"unexpected argument '" + *word + "'", "", usage});
    out_.args.insert(out_.args.begin(), added.begin(), added.end());
    return {};
  }

  const Command& command_;
  const WordList& args_;
  const bool own_name_;
  size_t next_ = 0;
  WordList words_;  // the verb and its arguments
  bool parser_decides_ = false;
  Translation out_;
};

}  // namespace

std::expected<Translation, UsageError> translate_arguments(const Invocation& invocation) {
  const Command& command = *invocation.command;
  // Servers and launchers pass their arguments on.
  const bool untouched =
      invocation.by_own_name() ? command.grammar == Grammar::kRaw && !connects(command) : !reads_config(command);
  if (untouched) return Translation{invocation.args};
  return Translator(invocation).translate();
}

const Option* next_verb_option(const Command& command, const std::vector<std::string>& words) {
  const Verb* verb = words.empty() ? nullptr : find_verb(command, words.front());
  const auto placeholders = verb == nullptr ? std::vector<Placeholder>() : placeholders_of(command, *verb);
  if (words.size() <= placeholders.size())
    return placeholders.empty() ? nullptr : placeholders[words.size() - 1].option;
  return !placeholders.empty() && placeholders.back().repeated ? placeholders.back().option : nullptr;
}

std::string plain_config_value(std::string_view key, std::string value) {
  std::optional<int64_t> number;
  if (key.ends_with(".ms")) number = parse_duration_ms(value);
  if (key.ends_with(".bytes") || key.ends_with("_byte_rate") || key.ends_with(".throttled.rate")) {
    number = parse_byte_rate(value);
  }
  return number ? std::to_string(*number) : std::move(value);
}

}  // namespace kz::cmd
