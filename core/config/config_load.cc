// Loads the broker configuration at startup, merged from the file, --override and the environment. Reports the first
// error with its location, and warns once about each setting that has no effect.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>
#include <utility>

#include "core/config/dynamic_config.h"
#include "core/config/kraft_config.h"
#include "core/config/legacy_listeners.h"
#include "core/text/copy_mistakes.h"
#include "core/text/join.h"

namespace kz::config {

namespace {

ConfigProblem located(ConfigProblem problem, const ServerProperties& properties) {
  if (const auto it = properties.origin.find(problem.key); it != properties.origin.end()) {
    problem.file = it->second.first;
    problem.line = it->second.second;
    return problem;
  }
  for (const LegacyListener& legacy : legacy_listeners(properties.values)) {
    if (legacy.key != problem.key) continue;
    problem.message += fmt::format(" (this value comes from {})", fmt::join(legacy.sources, " and "));
  }
  // The key is missing or the problem has no key, so point to the configuration file.
  for (const auto& [key, origin] : properties.origin) {
    if (problem.file.empty() || origin.second > 0) problem.file = origin.first;
  }
  return problem;
}

std::string location_of(const ServerProperties& properties, const std::string& key) {
  const auto it = properties.origin.find(key);
  if (it == properties.origin.end()) return "";
  return " (" + it->second.first + (it->second.second > 0 ? ":" + std::to_string(it->second.second) : "") + ")";
}

// Returns the key and an error message if the configuration names a Java plugin that kz cannot load. The broker must
// not start then: without its authorizer or policy, it would appear secured but allow everything.
std::optional<std::pair<std::string, std::string>> unsupported_plugin(const KafkaConfig& config) {
  if (!config.authorizer_class_name.empty() && config.authorizer_class_name != kAclAuthorizer &&
      config.authorizer_class_name != kSimpleAclAuthorizer) {
    return std::pair("authorizer.class.name",
                     "Java classes cannot be loaded by kz, and without an authorizer all requests are allowed; " +
                         std::string(kAclAuthorizer) + " is built in");
  }
  constexpr const char* kNoPolicies =
      "policies are Java classes, which cannot be loaded by kz, and without the policy every request is accepted; "
      "remove the key to run without it";
  if (config.create_topic_policy_class_name.value_or("") != "") {
    return std::pair("create.topic.policy.class.name", kNoPolicies);
  }
  if (config.alter_config_policy_class_name.value_or("") != "") {
    return std::pair("alter.config.policy.class.name", kNoPolicies);
  }
  const std::string selector = config.replica_selector_class.value_or("");
  if (!selector.empty() && selector != kRackAwareSelector && selector != kLeaderSelector) {
    return std::pair("replica.selector.class", "Java classes cannot be loaded by kz; " +
                                                   std::string(kRackAwareSelector) + " and " +
                                                   std::string(kLeaderSelector) + " are built in");
  }
  return std::nullopt;
}

// Kafka 2.7 pairs advertised.host.name with port 9092, whatever port `listeners` has. Kafka 3 ignores the key, so such
// a file may have worked there.
bool advertises_unbound_default_port(const LegacyListener& legacy, const ConfigMap& values) {
  const auto listeners = values.find("listeners");
  return legacy.sources == std::vector<std::string>{"advertised.host.name"} && listeners != values.end() &&
         !listeners->second.contains(":9092");
}

// A key that has no effect if the second one is set. Source: KafkaConfig.scala @ 3.9.
constexpr std::pair<const char*, const char*> kOverriddenBy[] = {
    {"delegation.token.master.key", "delegation.token.secret.key"},
    {"log.dir", "log.dirs"},
    {"log.retention.hours", "log.retention.ms"},
    {"log.retention.hours", "log.retention.minutes"},
    {"log.retention.minutes", "log.retention.ms"},
    {"log.roll.hours", "log.roll.ms"},
    {"log.roll.jitter.hours", "log.roll.jitter.ms"},
};

void warn_of_overridden_keys(const ServerProperties& properties, std::vector<std::string>& warnings) {
  std::set<std::string_view> reported;
  for (const auto& [key, stronger] : kOverriddenBy) {
    if (!properties.values.contains(key) || !properties.values.contains(stronger)) continue;
    if (!reported.insert(key).second) continue;
    warnings.push_back(fmt::format("{}{} is ignored, because {}{} overrides it", key, location_of(properties, key),
                                   stronger, location_of(properties, stronger)));
  }
}

// A comma alone is no mistake, because the distinguished name of a certificate has commas.
void warn_of_super_user_commas(const ServerProperties& properties, LoadedConfig& loaded) {
  const auto users = properties.values.find(std::string(kSuperUsersKey));
  if (users == properties.values.end()) return;
  std::string text = users->second;
  std::erase(text, ' ');
  if (!text.contains(",User:")) return;

  loaded.warnings.push_back(
      users->first + location_of(properties, users->first) +
      " has a comma between principals, so they are read as one name; separate them with semicolons");
  loaded.mistakes.push_back(loaded.warnings.back());
}

void warn_of_unused_keys(const ServerProperties& properties, LoadedConfig& loaded) {
  std::vector<std::string>&out = loaded.warnings, &mistakes = loaded.mistakes;
  std::map<std::string_view, std::string> without_effect;  // by reason
  const auto note_without_effect = [&](std::string_view why, const std::string& name) {
    append_separated(without_effect[why], ", ", name);
  };

  std::set<std::string> applied_removed_keys;
  for (const LegacyListener& legacy : legacy_listeners(properties.values)) {
    applied_removed_keys.insert(legacy.sources.begin(), legacy.sources.end());
    out.push_back(fmt::format(
        "Using {0}={1} from {2}{3}, as Kafka 2.7 does. Set {0} instead, because Kafka 3.0 removed the old keys",
        legacy.key, legacy.value, fmt::join(legacy.sources, " and "), location_of(properties, legacy.sources.front())));
    if (advertises_unbound_default_port(legacy, properties.values)) {
      out.push_back("advertised.host.name" + location_of(properties, "advertised.host.name") +
                    " advertises port 9092, which listeners does not have; remove it, or set advertised.listeners");
      mistakes.push_back(out.back());
    }
  }

  for (const auto& [name, value] : properties.values) {
    if (applied_removed_keys.contains(name)) continue;
    const std::string_view base = listener_config_base(name);
    const ConfigKey* key = find_broker_or_listener_key(name);
    if (key && key->dynamic != ConfigDynamic::kDynamicOnly) {
      std::string_view why = no_effect_reason(*key);
      if (!base.empty() && why.empty() && !listener_limit_key(base) && !listener_security_key(base)) {
        why = "kz does not support a per-listener value";
      }
      if (!why.empty()) note_without_effect(why, name);
      continue;
    }
    if (key) {
      out.push_back(name + location_of(properties, name) +
                    " is read from dynamic configuration only and is ignored here");
      continue;
    }
    if (name == kSuperUsersKey || name == kAllowWithoutAclsKey) continue;  // read by the authorizer
    if (const std::string_view why = idle_key_reason(name); !why.empty()) {
      note_without_effect(why, name);
      continue;
    }
    const RemovedConfigKey* removed = nullptr;
    for (const RemovedConfigKey& r : removed_config_keys()) {
      if (r.name == name) removed = &r;
    }
    if (removed) {
      std::string line = name + location_of(properties, name) + " was removed in Kafka " +
                         std::string(removed->version) + " and is ignored";
      if (!removed->instead.empty()) line += "; use " + std::string(removed->instead);
      if (!removed->instead.empty()) mistakes.push_back(line);
      out.push_back(std::move(line));
    } else {
      std::vector<std::string> names;
      for (const ConfigKey& known : broker_config_keys()) names.emplace_back(known.name);
      const std::string& meant = loaded.unknown_keys[name] = similar_key(name, names);
      out.push_back(name + location_of(properties, name) + " is not a known key and is ignored" +
                    (meant.empty() ? "" : "; did you mean " + meant + "?"));
      mistakes.push_back(out.back());
    }
  }
  for (const auto& [why, names] : without_effect) out.push_back("No effect, " + std::string(why) + ": " + names);
}

}  // namespace

void ServerProperties::add(const std::string& file, const std::vector<Property>& properties) {
  for (const Property& p : properties) {
    values[p.key] = p.value;
    origin[p.key] = {file, p.line};
  }
}

void ServerProperties::add(const std::string& origin_name, const ConfigMap& properties) {
  for (const auto& [key, value] : properties) {
    values[key] = value;
    origin[key] = {origin_name, 0};
  }
}

std::expected<LoadedConfig, ConfigProblem> load_config(const ServerProperties& properties) {
  const auto reject = [&](const std::string& key, std::string message,
                          ConfigProblem::Kind kind = ConfigProblem::Kind::kOther) {
    const auto given = properties.values.find(key);
    return std::unexpected(located(
        {"", 0, key, given == properties.values.end() ? "" : given->second, std::move(message), kind}, properties));
  };
  if (is_kraft_config(properties.values)) {
    return reject("process.roles", "only kafka-server-start accepts KRaft configuration; use it, or remove the key");
  }
  auto config = KafkaConfig::from(properties.values);
  if (!config) return std::unexpected(located(std::move(config.error()), properties));
  if (!config->zookeeper_connect || config->zookeeper_connect->empty()) {
    ConfigProblem problem;
    problem.message = "Missing required configuration `zookeeper.connect` which has no default value.";
    return std::unexpected(located(std::move(problem), properties));
  }
  for (const auto& [name, value] : properties.values) {
    const std::string_view base = listener_config_base(name);
    const ConfigKey* key = find_broker_key(base);
    if (!key || (!listener_limit_key(base) && !listener_security_key(base))) continue;
    if (auto parsed = parse_config(*key, value); !parsed) {
      return reject(name, parsed.error().text(), ConfigProblem::Kind::kInvalidValue);
    }
  }
  for (const auto& endpoint : config->bind_endpoints) {
    if (!contradicts_host_name(properties.values, endpoint.host)) continue;
    return reject("host.name",
                  fmt::format("listeners{} binds port {} on all interfaces, and not only on this address; write the "
                              "address into listeners, or remove host.name to listen on all interfaces",
                              location_of(properties, "listeners"), endpoint.port));
  }
  if (properties.values.contains("authorizer.zookeeper.url")) {
    return reject("authorizer.zookeeper.url",
                  "access control lists are read from the broker's own ZooKeeper; remove "
                  "the key");
  }
  // Apache's authorizer has a ZooKeeper connection of its own, which may be better protected than the broker's.
  for (const auto& [name, value] : properties.values) {
    if (config->authorizer_class_name.empty() || !name.starts_with("authorizer.zookeeper.ssl.")) continue;
    // The key store only identifies the client. An error would print a password.
    if (name.contains(".keystore.") || name.ends_with(".password")) continue;
    if (value == "false") continue;  // each boolean key turns a protection on
    const std::string broker_key = name.substr(name.find('.') + 1);
    const auto of_broker = properties.values.find(broker_key);
    if (of_broker != properties.values.end() && of_broker->second == value) continue;
    return reject(name, "the authorizer uses the broker's own ZooKeeper connection; set " + broker_key + " instead");
  }
  if (config->remote_log_storage_system_enable) {
    return reject("remote.log.storage.system.enable",
                  std::string(kNoTieredStorage) + "; if no topic has records in the remote tier, remove the key");
  }
  if (const auto plugin = unsupported_plugin(*config)) return reject(plugin->first, plugin->second);
  LoadedConfig loaded{std::move(*config), {}, {}};
  warn_of_unused_keys(properties, loaded);
  warn_of_overridden_keys(properties, loaded.warnings);
  warn_of_super_user_commas(properties, loaded);
  return loaded;
}

}  // namespace kz::config
