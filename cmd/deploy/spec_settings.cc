#include "cmd/deploy/spec_settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "cmd/cli/command_line.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "core/config/config_table.h"
#include "core/config/kafka_config.h"
#include "core/config/kraft_config.h"
#include "core/config/variables.h"
#include "core/text/text.h"
#include "core/zk/config/config_table.h"

namespace kz::deploy {
namespace {

struct ComputedKey {
  Role role;
  std::string_view name;  // a trailing '*' matches any suffix
  std::string_view instead;
};

constexpr ComputedKey kComputedKeys[] = {
    {Role::kBroker, "broker.id", "set broker-id in the host's table"},
    {Role::kBroker, "node.id", "set broker-id in the host's table"},
    {Role::kBroker, "broker.rack", "set rack in the host's table"},
    {Role::kBroker, "log.dir", "set log-dirs in [defaults] or in the host's table"},
    {Role::kBroker, "log.dirs", "set log-dirs in [defaults] or in the host's table"},
    {Role::kBroker, "zookeeper.connect", "set zookeeper-id in the hosts' tables, and zookeeper-chroot for a path"},
    {Role::kZooKeeper, "dataDir", "set zookeeper-dir in [defaults] or in the host's table"},
    {Role::kZooKeeper, "clientPort", "set zookeeper-port in [defaults] or in the host's table"},
    {Role::kZooKeeper, "peerType", "set observer = true in the host's table"},
    {Role::kZooKeeper, "server.*", "set zookeeper-id, address, quorum-port and election-port in the hosts' tables"},
    {Role::kZooKeeper, "standaloneEnabled", "a single server runs as an ensemble of one"},
    {Role::kZooKeeper, "reconfigEnabled", "the hosts with a zookeeper-id are the ensemble"},
    {Role::kZooKeeper, "dynamicConfigFile", "the hosts with a zookeeper-id are the ensemble"},
    {Role::kZooKeeper, "group.*", "rolling restarts assume majority quorums"},
    {Role::kZooKeeper, "weight.*", "rolling restarts assume majority quorums"},
};

std::string unknown_kafka_key(const std::string& key) {
  for (const config::RemovedConfigKey& removed : config::removed_config_keys()) {
    if (removed.name != key) continue;
    return fmt::format("{} was removed in Kafka {}{}{}", key, removed.version, removed.instead.empty() ? "" : "; use ",
                       removed.instead);
  }
  if (const config::ConfigKey* topic = config::find_topic_key(key); topic != nullptr && !topic->synonyms.empty()) {
    return fmt::format("{} is a topic's key; the broker's default for it is {}", key,
                       comma_list(topic->synonyms).front());
  }
  std::vector<std::string> names{std::string(config::kSuperUsersKey), std::string(config::kAllowWithoutAclsKey)};
  for (const config::ConfigKey& known : config::broker_config_keys()) names.emplace_back(known.name);
  return fmt::format("unknown Kafka key '{}'{}", key, spelling_hint(key, names));
}

Fallible<void> check_kafka_setting(const std::string& key, const std::string& value) {
  if (key == config::kSuperUsersKey || key == config::kAllowWithoutAclsKey || key == "config.providers" ||
      key.starts_with("config.providers.")) {
    return {};
  }
  if (key == "process.roles" || config::is_kraft_key(key))
    return failure(key + " is a KRaft key, but kz deploy uses ZooKeeper");
  const config::ConfigKey* known = config::find_broker_or_listener_key(key);
  if (const std::string_view why = config::idle_key_reason(key); !why.empty()) {
    return failure(fmt::format("{} would have no effect: {}", key, why));
  }
  if (known == nullptr) return failure(unknown_kafka_key(key));
  if (known->dynamic == config::ConfigDynamic::kDynamicOnly) {
    return failure(key + " is not read from a file", "set it with `kz configs --alter`");
  }
  if (config::first_variable(value) || config::parse_config(*known, value)) return {};
  return failure(fmt::format("invalid value '{}' for {} (allowed: {})", value, key, config::config_allowed(*known)));
}

Fallible<void> check_zookeeper_setting(const std::string& key, const std::string& value) {
  if (zk::find_config_key(key) == nullptr)
    return failure(fmt::format("unknown ZooKeeper key '{}'{}", key, spelling_hint(key, zk::config_key_names())));
  if (config::first_variable(value)) return failure(key + ": ZooKeeper does not resolve ${...} variables");
  // Only this line is checked here. check_spec() checks the whole file.
  zk::ConfigSource source;
  source.text = properties_text({{key, value}});
  const auto parsed = zk::parse_zoo_config(source);
  if (parsed || parsed.error().whole_file) return {};
  return failure(parsed.error().message);
}

}  // namespace

std::string spelling_hint(std::string_view word, const std::vector<std::string>& names) {
  constexpr size_t kWordLengthMax = 100;
  const std::string name = word.size() > kWordLengthMax ? "" : cmd::nearest(word, names);
  return name.empty() ? "" : "; did you mean " + name + "?";
}

Fallible<void> check_setting(Role role, const std::string& key, const std::string& value) {
  for (const ComputedKey& computed : kComputedKeys) {
    if (computed.role == role && matches_key_pattern(computed.name, key)) {
      return failure(fmt::format("{} is managed by kz deploy; {}", key, computed.instead));
    }
  }
  if (role == Role::kBroker) return check_kafka_setting(key, value);
  return check_zookeeper_setting(key, value);
}

}  // namespace kz::deploy
