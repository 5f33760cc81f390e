#include "cmd/cli/option_table.h"

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <ranges>
#include <vector>

#include "cmd/cli/command_line.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::cmd {

std::vector<std::string> words_of(std::string_view list, char separator) {
  std::vector<std::string> words;
  for (const auto word : std::views::split(list, separator)) words.emplace_back(word.begin(), word.end());
  return words;
}

bool is_listed(std::string_view word, std::string_view list) { return std::ranges::count(words_of(list), word) > 0; }

const Verb* find_verb(const Command& command, std::string_view name) {
  const auto found = std::ranges::find(command.verbs, name, &Verb::name);
  return found == command.verbs.end() ? nullptr : &*found;
}

std::vector<std::string> verbs_of(const Command& command, const std::string& parent) {
  const std::string prefix = parent.empty() ? "" : parent + " ";
  std::vector<std::string> words;
  for (const Verb& verb : command.verbs) {
    if (verb.name[0] == '\0' || verb.summary[0] == '\0' || !std::string_view(verb.name).starts_with(prefix)) continue;
    const std::string word = words_of(verb.name + prefix.size(), ' ').at(0);
    if (std::ranges::count(words, word) == 0) words.push_back(word);
  }
  return words;
}

std::string verb_usage(const Command& command, const Verb& verb) {
  return std::string(trim(std::string("kz ") + command.name + " " + verb.name + " " + verb.arguments));
}

bool names_verb(const Option& option, std::string_view verb) {
  if (verb.empty()) return option.of_sub[0] == '\0' || is_listed("(none)", option.of_sub);
  return is_listed(verb, option.of_sub);
}

bool applies_to(const Option& option, std::string_view verb) {
  return std::string_view(option.of_sub) == kEveryVerb || names_verb(option, verb);
}

char short_name_of(const Command& command, const Option& option) {
  if (option.short_name != 0) return option.short_name;
  if (is_listed(option.name, "bootstrap-server|server") && find_option(command, "b") == nullptr) return 'b';
  return std::string_view(option.name) == "yes" ? 'y' : option.own_short_name;
}

std::string value_name(const Option& option) {
  const std::string name = option.name, metavar = option.metavar;
  if (option.own_metavar[0] != '\0') return option.own_metavar;
  if (option.choices[0] != '\0') return option.choices;
  if (name.starts_with("bootstrap-") || is_listed(name, "broker-list|zookeeper|zookeeper.connect")) return "HOSTS";
  if (name.ends_with("-file") || name == "command-config") return "FILE";
  if (!metavar.empty() && metavar == upper(metavar)) return metavar;
  if (option.unit != Unit::kNone) return option.unit == Unit::kBytes ? "BYTES" : "DURATION";
  if (option.kind == ArgKind::kInt || option.kind == ArgKind::kLong || metavar.starts_with("Long")) return "N";
  if (metavar.contains("file")) return "FILE";
  if (metavar.contains("regex")) return "REGEX";
  if (metavar.contains('=') || name.contains("propert")) return "KEY=VALUE";
  return upper(name.substr(name.find_last_of("-.") + 1));
}

const Option* find_option(const Command& command, std::string_view name) {
  for (const Option& o : command.options) {
    if (name == o.name || (o.also[0] != '\0' && name == o.also)) return &o;
    if (o.short_name != 0 && name.size() == 1 && name[0] == o.short_name) return &o;
  }
  return nullptr;
}

const Option* option_named_by(const Command& command, std::string_view word) {
  if (!word.starts_with('-')) return nullptr;
  word = word.substr(0, word.find('='));
  return find_option(command, word.substr(std::min(word.find_first_not_of('-'), word.size())));
}

bool connects(const Command& command) {
  constexpr std::string_view kAddressOptions[] = {"bootstrap-server",  "broker-list",     "server",         "zookeeper",
                                                  "zookeeper.connect", "consumer.config", "producer.config"};
  const std::string_view name = command.name;
  if (!command.is_client || name == "ui") return false;  // the console is a server
  return name == "zookeeper-shell" || std::ranges::any_of(kAddressOptions, [&](std::string_view option) {
           return find_option(command, option) != nullptr;
         });
}

std::string unknown_option_hint(const Command& command, const std::string& name) {
  // Before Kafka 2.0, most tools connected to ZooKeeper.
  if (name == "zookeeper" && find_option(command, "bootstrap-server") != nullptr) {
    return "this tool connects to the brokers; use --bootstrap-server localhost:9092";
  }
  if (name == "new-consumer" || name == "new-producer") return "Kafka 2.0 removed this option; leave it out";
  // What other projects, other tools and other releases of Kafka call these options.
  struct Synonym {
    const char *name, *option, *value;
  };
  constexpr Synonym kSynonyms[] = {{"broker", "bootstrap-server", ""},
                                   {"brokers", "bootstrap-server", ""},
                                   {"broker-list", "bootstrap-server", ""},
                                   {"server", "bootstrap-server", ""},
                                   {"zookeeper", "server", ""},
                                   {"bootstrap-server", "server", " with ZooKeeper's address"},
                                   {"command-config", "consumer.config", ""},
                                   {"command-config", "producer.config", ""},
                                   {"consumer.config", "command-config", ""},
                                   {"producer.config", "command-config", ""},
                                   {"command-property", "consumer-property", ""},
                                   {"command-property", "producer-property", ""},
                                   {"formatter-property", "property", ""},
                                   {"reader-property", "property", ""},
                                   {"group-id", "group", ""},
                                   {"group.id", "group", ""},
                                   {"replica", "replication-factor", ""},
                                   {"json", "output", " json"},
                                   {"replicas", "replication-factor", ""},
                                   {"retention", "config", " retention.ms=604800000"}};
  for (const Synonym& synonym : kSynonyms) {
    if (name != synonym.name || find_option(command, synonym.option) == nullptr) continue;
    return "did you mean " + find_option(command, synonym.option)->spelled() + synonym.value + "?";
  }
  std::vector<std::string> names{"help", "version"};
  for (const Option& o : command.options) names.emplace_back(o.name);
  if (const std::string near = nearest(name, names); !near.empty()) {
    const Option* option = find_option(command, near);
    return "did you mean " + (option != nullptr ? option->spelled() : "--" + near) + "?";
  }
  std::string text;
  for (const Option& o : command.options) {
    const std::string rest = name.starts_with(o.name) ? name.substr(std::string_view(o.name).size()) : "";
    // In --key-field, "-field" continues the name. In --offset-1, "-1" is a value.
    const bool is_value = !rest.empty() && (!std::string_view("-_.").contains(rest[0]) ||
                                            !std::isalpha(static_cast<unsigned char>(rest[1])));
    if (rest.starts_with("--") || (is_value && o.kind != ArgKind::kFlag)) {
      text = "a space is missing: " + o.spelled() + " " + rest;
    } else if (text.empty() && name.size() > 2 &&
               (std::string_view(o.name).starts_with(name) || std::string_view(o.name).ends_with("-" + name))) {
      text = "did you mean " + o.spelled() + "?";
    }
  }
  return text;
}

bool is_number_if_required(const Option& option, std::string_view value) {
  if (option.kind == ArgKind::kInt) return parse_java_integer<int32_t>(value).has_value();
  return option.kind != ArgKind::kLong || parse_java_integer<int64_t>(value);
}

std::string invalid_value_hint(const Option& option, const std::string& value) {
  if (!is_number_if_required(option, value)) {
    if (std::string_view(option.name).ends_with("port")) return "expected a port number from 0 to 65535";
    const std::string number =
        option.kind == ArgKind::kInt ? "expected an integer from -2147483648 to 2147483647" : "expected an integer";
    if (option.unit == Unit::kNone) return number;
    return number + ", or under `kz COMMAND` a " +
           (option.unit == Unit::kBytes ? "size such as 50MB" : "duration such as 90s or 1h30m");
  }
  if (option.choices[0] == '\0' || is_listed(value, option.choices)) return "";
  // In kcat and rpk, -o is the offset.
  const bool offset = value == "beginning" || value == "start" || value == "end" || parse_java_integer<int64_t>(value);
  return "expected one of " + std::string(option.choices) +
         (offset && option.short_name == 'o' ? "; for a position, use --offset, --tail or --since" : "");
}

}  // namespace kz::cmd
