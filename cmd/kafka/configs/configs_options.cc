// The options of kz configs and their validation. Source: ConfigCommandOptions in ConfigCommand.scala @ 3.9.1.
#include <algorithm>
#include <set>

#include "cmd/kafka/common/topic_config.h"
#include "cmd/kafka/configs/configs.h"
#include "cmd/kafka_client/properties_file.h"
#include "cmd/tool/java_text.h"
#include "core/base/failure.h"
#include "core/config/config_table.h"
#include "core/sasl/scram.h"
#include "core/text/join.h"
#include "core/text/text.h"
#include "net/socket.h"

namespace kz::cmd {
namespace {

constexpr Option kConfigsOptions[] = {
    {.name = "add-config",
     .kind = ArgKind::kString,
     .help = "Configs to set, as k1=v1,k2=[v2,v3]. Put brackets around a value that contains commas. `kz config "
             "explain KEY` describes a key. The quotas of users and clients are producer_byte_rate, "
             "consumer_byte_rate, request_percentage and controller_mutation_rate. Users also have SCRAM-SHA-256 and "
             "SCRAM-SHA-512, and ips have connection_creation_rate.",
     .own_metavar = "KEY=VALUE,..."},
    {.name = "add-config-file", .kind = ArgKind::kString, .help = "Properties file with the configs to set."},
    {.name = "all",
     .help = "With --describe: also show default values and static values from server.properties.",
     .of_sub = "get"},
    {.name = "alter", .help = "Change the configs of an entity."},
    kBootstrapControllerOption,
    kBootstrapServerOption.for_verbs("get|set|unset"),
    {.name = "broker", .kind = ArgKind::kString, .help = "Select the broker with this id."},
    {.name = "broker-defaults", .help = "Select the cluster-wide defaults for brokers."},
    {.name = "broker-logger",
     .kind = ArgKind::kString,
     .help = "Select the log levels of the broker with this id.",
     .own_metavar = "BROKER"},
    {.name = "client", .kind = ArgKind::kString, .help = "Select this client id."},
    {.name = "client-defaults", .help = "Select the default quotas for client ids."},
    {.name = "client-metrics",
     .kind = ArgKind::kString,
     .help =
         "Select the client metrics subscription with this name (Kafka 3.7 or later). See also `kz client-metrics`."},
    kCommandConfigOption.for_verbs("get|set|unset"),
    {.name = "delete-config",
     .kind = ArgKind::kString,
     .help = "Keys to delete, as k1,k2. They revert to their default values.",
     .repeatable = true,
     .own_metavar = "KEY,..."},
    {.name = "describe", .help = "Show the configs of an entity, or of all entities of a type."},
    kYesOption.for_verbs("set|unset"),
    kDryRunOption.for_verbs("set|unset"),
    {.name = "entity-default", .help = "Select the default entity of the preceding --entity-type."},
    {.name = "entity-name",
     .kind = ArgKind::kString,
     .help = "Name of the entity: a topic, client id, user principal, broker id or IP address.",
     .repeatable = true},
    {.name = "entity-type",
     .kind = ArgKind::kString,
     .help = "Type of the entity: topics, clients, users, brokers, broker-loggers or ips. Newer brokers also have "
             "client-metrics and groups. Specify both users and clients to select a client id of one user.",
     .repeatable = true},
    {.name = "force", .help = "Has no effect. Accepted for compatibility with old scripts."},
    {.name = "group", .kind = ArgKind::kString, .help = "Select this group (Kafka 4.0 or later)."},
    {.name = "ip", .kind = ArgKind::kString, .help = "Select this client IP address."},
    {.name = "ip-defaults", .help = "Select the default quotas for IP addresses."},
    kOutputOption.for_verbs(kEveryVerb),
    kWatchOption.for_verbs("get"),
    {.name = "topic", .kind = ArgKind::kString, .help = "Select this topic."},
    {.name = "user", .kind = ArgKind::kString, .help = "Select this user principal."},
    {.name = "user-defaults", .help = "Select the default quotas for users."},
    {.name = "zk-tls-config-file",
     .kind = ArgKind::kString,
     .metavar = "String: ZooKeeper TLS configuration",
     .help = "Properties file with the TLS settings for connecting to ZooKeeper."},
    {.name = "zookeeper",
     .kind = ArgKind::kString,
     .metavar = "String: urls",
     .help = "Read and write the configs directly in this ZooKeeper ensemble. Use this for SCRAM credentials and "
             "broker configs before the brokers are started.",
     .deprecated = "--bootstrap-server"},
};

struct EntityFlag {
  const char* option;
  const char* type;
};
constexpr EntityFlag kNameFlags[] = {{"topic", "topics"},
                                     {"client", "clients"},
                                     {"user", "users"},
                                     {"broker", "brokers"},
                                     {"broker-logger", "broker-loggers"},
                                     {"ip", "ips"},
                                     {"client-metrics", "client-metrics"},
                                     {"group", "groups"}};
constexpr EntityFlag kDefaultFlags[] = {
    {"client-defaults", "clients"}, {"user-defaults", "users"}, {"broker-defaults", "brokers"}, {"ip-defaults", "ips"}};
const std::vector<std::string> kBrokerTypes = {"topics", "clients",        "users",         "brokers",
                                               "ips",    "broker-loggers", "client-metrics"};
const std::vector<std::string> kZooKeeperTypes = {"topics", "clients", "users", "brokers"};

bool in(const std::vector<std::string>& list, const std::string& item) {
  return std::find(list.begin(), list.end(), item) != list.end();
}

// Returns the value of each --entity-name and "" for each --entity-default, in command-line order.
std::vector<std::string> entity_names(const Parsed& parsed, const std::vector<std::string>& args) {
  std::vector<std::string> out;
  auto names = parsed.all("entity-name");
  size_t next = 0;
  for (const std::string& arg : args) {
    const std::string_view option = std::string_view(arg).substr(0, arg.find('='));
    if (option == "--entity-default" || option == "-entity-default") out.emplace_back();
    if ((option == "--entity-name" || option == "-entity-name") && next < names.size()) out.push_back(names[next++]);
  }
  return out;
}

// The logger of a Scala object has a '$' in its name.
bool is_key_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
         std::string_view("._-$").contains(c);
}

// A position is outside brackets if the next bracket after it is an opening one, or if there is none.
bool is_outside_brackets(const std::string& text, size_t at) {
  const size_t bracket = text.find_first_of("[]", at + 1);
  return bracket == std::string::npos || text[bracket] == '[';
}

std::vector<std::string> split_outside_brackets(const std::string& text, char separator) {
  std::vector<std::string> parts(1);
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == separator && is_outside_brackets(text, i)) {
      parts.emplace_back();
    } else {
      parts.back() += text[i];
    }
  }
  return parts;
}

// Runs the checks of Apache's checkArgs() in the same order.
Fallible<void> check_config_request(const Parsed& p, const ConfigRequest& r) {
  const auto has = [&](const char* name) { return p.has(name); };
  const bool zookeeper = has("zookeeper") && !has("bootstrap-server");
  const std::vector<std::string> repeated = duplicates(r.types);
  if (!repeated.empty()) return failure("Duplicate entity type(s) specified: " + join(repeated, ","));
  const auto& allowed = zookeeper ? kZooKeeperTypes : kBrokerTypes;
  for (const auto& type : r.types) {
    if (!in(allowed, type) && (zookeeper || type != "groups")) {  // since Kafka 4.0
      return failure("Invalid entity type " + type + ", the entity type must be one of " + join(allowed, ", ") +
                     " with a " + (zookeeper ? "--zookeeper" : "--bootstrap-server or --bootstrap-controller") +
                     " argument");
    }
  }
  if (r.types.empty()) return failure("At least one entity type must be specified");
  const std::set<std::string> types(r.types.begin(), r.types.end());
  if (types.size() > 1 && types != std::set<std::string>{"users", "clients"}) {
    return failure("Only 'users' and 'clients' entity types may be specified together");
  }
  const auto given = [&](const EntityFlag& flag) { return has(flag.option); };
  const bool flags = std::any_of(std::begin(kNameFlags), std::end(kNameFlags), given) ||
                     std::any_of(std::begin(kDefaultFlags), std::end(kDefaultFlags), given);
  if (flags && (has("entity-name") || has("entity-type") || has("entity-default"))) {
    return failure("--entity-{type,name,default} should not be used in conjunction with specific entity flags");
  }
  const bool named = std::any_of(r.names.begin(), r.names.end(), [](const auto& n) { return !n.empty(); });
  if (!has("bootstrap-server") && !has("zookeeper")) {
    return failure(
        "One of the required --bootstrap-server, --bootstrap-controller, or --zookeeper arguments must be specified");
  }
  if (has("bootstrap-server") && has("zookeeper"))
    return failure("Only one of --bootstrap-server, --bootstrap-controller, and --zookeeper can be specified");
  if (has("all") && has("zookeeper")) return failure("--bootstrap-server must be specified for --all");
  if (has("zk-tls-config-file") && has("bootstrap-server")) {
    return failure("Only the --zookeeper option can be used with the --zk-tls-config-file option.");
  }
  if (named && (types.contains("brokers") || types.contains("broker-loggers")) && !java_int(r.name())) {
    return failure("The entity name for " + r.type() + " must be a valid integer broker id, but it is: " + r.name());
  }
  if (named && types.contains("ips") && !net::resolve(r.name(), 0)) {
    return failure("The entity name for ips must be a valid IP or resolvable host, but it is: " + r.name());
  }
  const std::string all_types = join(r.types, ",");
  if (has("describe") && types.contains("broker-loggers") && !named) {
    return failure("an entity name must be specified with --describe of " + all_types);
  }
  if (!has("alter")) return {};
  const bool has_default =
      types.contains("users") || types.contains("clients") || types.contains("brokers") || types.contains("ips");
  if (r.names.empty() && has_default) {
    return failure("an entity-name or default entity must be specified with --alter of users, clients, brokers or ips");
  }
  if (!named && !has_default) return failure("an entity name must be specified with --alter of " + all_types);
  if (has("add-config") && has("add-config-file"))
    return failure("Only one of --add-config or --add-config-file must be specified");
  if (!has("add-config") && !has("add-config-file") && !has("delete-config")) {
    return failure(
        "At least one of --add-config, --add-config-file, or --delete-config must be specified with --alter");
  }
  if (r.types.size() != r.names.size()) {
    return failure(zookeeper ? "--entity-name or --entity-default must be specified with each --entity-type for --alter"
                             : "An entity name must be specified for every entity type");
  }
  return {};
}

}  // namespace

std::span<const Option> configs_option_table() { return kConfigsOptions; }

std::expected<std::map<std::string, std::string>, ToolError> read_added_configs(const std::string& text) {
  std::map<std::string, std::string> out;
  std::vector<std::string> items = split_outside_brackets(text, ',');
  while (items.size() > 1 && items.back().empty()) items.pop_back();
  for (const std::string& item : items) {
    const auto pair = split_outside_brackets(item, '=');
    if (pair.size() != 2) {
      return std::unexpected(illegal_argument(
          "requirement failed: Invalid entity config: all configs to be added must be in the format \"key=val\"."));
    }
    std::string value = pair[1];
    std::erase_if(value, [](char c) { return c == '[' || c == ']'; });
    out[std::string(trim(pair[0]))] = trim(value);
  }
  return out;
}

std::expected<ConfigRequest, ToolError> read_config_request(const Parsed& p, const std::vector<std::string>& args,
                                                            Output& out) {
  ConfigRequest r{p.all("entity-type"), entity_names(p, args), {}, {}};
  for (const auto& [option, type] : kNameFlags) {
    if (!p.has(option)) continue;
    r.types.emplace_back(type);
    r.names.push_back(p.get(option));
  }
  for (const auto& [option, type] : kDefaultFlags) {
    if (!p.has(option)) continue;
    r.types.emplace_back(type);
    r.names.emplace_back();
  }
  if (const auto valid = check_config_request(p, r); !valid) {
    return std::unexpected(illegal_argument(valid.error().text()));
  }
  if (p.has("add-config-file")) {
    auto file = read_properties_file(p.get("add-config-file"));
    if (!file) return std::unexpected(file.error());
    r.add = std::move(*file);
  }
  if (p.has("add-config")) {
    KZ_TRY(r.add, read_added_configs(p.get("add-config")));
  }
  warn_of_message_format(out, r.add);
  for (const auto& [key, value] : r.add) {  // a broker would store such a key, and ignore it
    if (!std::ranges::all_of(key, is_key_character))
      return std::unexpected(illegal_argument("Invalid character found for config key: " + key));
  }
  for (const std::string& list : p.all("delete-config")) {
    for (const std::string& key : java_split(list)) r.remove.emplace_back(trim(key));
  }
  return r;
}

std::string planned_changes(const ConfigRequest& r, const std::map<std::string, std::string>& current,
                            const std::map<std::string, std::string>& inherited) {
  std::string entities, changes;
  for (size_t i = 0; i < r.types.size(); ++i) {
    const std::string name = i < r.names.size() ? r.names[i] : "";
    const std::string& type = r.types[i];
    append_separated(entities, ", ",
                     name.empty() ? "the defaults for " + type : type.substr(0, type.size() - 1) + " " + name);
  }
  const auto add = [&](const std::string& key, const std::string& change) {
    const bool secret = is_scram_mechanism(key) || config::password_key(key);
    const std::string old = current.contains(key)     ? " (currently " + current.at(key) + ")"
                            : inherited.contains(key) ? " (currently " + inherited.at(key) + ", the default)"
                                                      : "";
    append_separated(changes, ", ", secret ? key : key + change + old);
  };
  for (const auto& [key, value] : r.add) {
    if (!current.contains(key) || current.at(key) != value) add(key, "=" + value);
  }
  for (const auto& key : r.remove) add(key, " deleted");
  return changes.empty() ? "change nothing" : "change " + entities + ": " + changes;
}

bool is_scram_mechanism(const std::string& name) { return sasl::scram_mechanism(name).has_value(); }

bool is_client_quota(const std::string& name) {
  return name == "producer_byte_rate" || name == "consumer_byte_rate" || name == "request_percentage" ||
         name == "controller_mutation_rate";
}

}  // namespace kz::cmd
