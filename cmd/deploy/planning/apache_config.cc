#include "cmd/deploy/planning/apache_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"
#include "core/config/kafka_config.h"
#include "core/config/legacy_listeners.h"
#include "core/config/variables.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

constexpr int32_t kReleasesPerMajor = 100;

// Parses only the keys that locate a broker. kz may reject the others, but that must not prevent an adoption.
Fallible<config::KafkaConfig> parse_broker_location(const Settings& settings) {
  config::ConfigMap selected;
  for (const char* key :
       {"advertised.listeners", "broker.id", "broker.id.generation.enable", "broker.rack",
        "control.plane.listener.name", "inter.broker.listener.name", "listener.security.protocol.map", "listeners",
        "log.dir", "log.dirs", "reserved.broker.max.id", "security.inter.broker.protocol"}) {
    if (settings.contains(key)) selected.emplace(key, settings.at(key));
  }
  auto parsed = config::KafkaConfig::from(selected);
  if (!parsed) return failure(parsed.error().to_string());
  return std::move(*parsed);
}

kafka::Endpoint inter_broker_endpoint_in(const config::KafkaConfig& parsed) {
  return *std::ranges::find(parsed.advertised, parsed.inter_broker_listener, &kafka::Endpoint::listener);
}

}  // namespace

int32_t release_number(std::string_view version) {
  const auto first = leading_integer<uint8_t>(version);
  const size_t dot = version.find('.');
  const auto second = dot == version.npos ? std::nullopt : leading_integer<uint8_t>(version.substr(dot + 1));
  if (!first || !second || *first > 99 || *second > 99) return 0;
  return *first * kReleasesPerMajor + *second;
}

std::string release_name(int32_t number) {
  return fmt::format("{}.{}", number / kReleasesPerMajor, number % kReleasesPerMajor);
}

Settings apache_settings(Role role, const std::string& config_text, const ApacheLaunch& launch) {
  Settings settings = parse_settings(config_text);
  if (role == Role::kZooKeeper) return settings;
  for (const auto& [key, value] : launch.overrides) settings[key] = value;

  // kz would judge the removed keys by the protocol version, but Apache's release decides whether they apply.
  if (release_number(launch.version) < 300) config::add_legacy_listeners(settings);
  std::erase_if(settings, [](const auto& entry) { return config::is_legacy_listener_key(entry.first); });
  return settings;
}

Fallible<void> check_no_variables(const Settings& settings) {
  for (const auto& [key, value] : settings) {
    for (auto found = config::first_variable(value); found; found = config::first_variable(found->after)) {
      const std::string provider = setting_or(settings, fmt::format("config.providers.{}.class", found->provider));
      if (!provider.ends_with(".EnvVarConfigProvider")) continue;
      return failure(fmt::format("{} needs the variable {}, which kz deploy does not carry over", key, found->key),
                     "write the value into the configuration, or use FileConfigProvider");
    }
  }
  return {};
}

std::string setting_or(const Settings& settings, const std::string& key, std::string_view fallback) {
  return std::string(trim(setting_value(settings, key).value_or(std::string(fallback))));
}

std::string absolute_from(const std::string& directory, const std::string& path) {
  const std::string whole = path.starts_with('/') ? path : directory + "/" + path;
  std::string normal;
  for (const auto part : std::views::split(whole, '/')) {
    const std::string name(part.begin(), part.end());
    if (name == "..") {
      normal.resize(normal.empty() ? 0 : normal.rfind('/'));
    } else if (!name.empty() && name != ".") {
      normal += "/" + name;
    }
  }
  return normal.empty() ? "/" : normal;
}

Fallible<kafka::Endpoint> inter_broker_endpoint(const Settings& settings) {
  KZ_TRY(const config::KafkaConfig parsed, parse_broker_location(settings));
  return inter_broker_endpoint_in(parsed);
}

Fallible<BrokerSpec> broker_spec_of(const Settings& settings, const std::string& directory) {
  KZ_TRY(const config::KafkaConfig parsed, parse_broker_location(settings));
  BrokerSpec broker;
  broker.id = parsed.broker_id;
  broker.port = static_cast<uint16_t>(inter_broker_endpoint_in(parsed).port);
  broker.rack = parsed.broker_rack.value_or("");
  for (const std::string& dir : parsed.data_dirs) broker.log_dirs.push_back(absolute_from(directory, dir));
  return broker;
}

bool is_ensemble_key(std::string_view key) {
  return key.starts_with("server.") || key.starts_with("group.") || key.starts_with("weight.");
}

Fallible<zk::QuorumConfig> ensemble_of(const Settings& settings) {
  zk::QuorumConfig ensemble;
  for (const auto& [key, value] : settings) {
    if (!is_ensemble_key(key)) continue;
    const auto added = zk::add_quorum_property(ensemble, key, trim(value));
    if (!added) return failure(fmt::format("{}={}: {}", key, value, added.error()));
  }
  return ensemble;
}

Fallible<ZooKeeperSpec> zookeeper_spec_of(const Settings& settings, const std::string& directory, int32_t id) {
  KZ_TRY(const zk::QuorumConfig ensemble, ensemble_of(settings));
  ZooKeeperSpec server;
  server.id = id;
  server.data_dir = absolute_from(directory, setting_or(settings, "dataDir"));
  server.client_port = leading_integer<uint16_t>(setting_or(settings, "clientPort")).value_or(0);
  if (const auto own = ensemble.servers.find(id); own != ensemble.servers.end() && !own->second.addresses.empty()) {
    server.observer = own->second.observer;
    server.quorum_port = own->second.addresses.front().quorum.port;
    server.election_port = own->second.addresses.front().election.port;
    if (own->second.client) server.client_port = own->second.client->port;
  }
  if (server.client_port == 0) {
    return failure("the server has no clientPort, which kz deploy needs to see whether it is serving",
                   "add a clientPort, or replace the server by hand as docs/migration.md describes");
  }
  return server;
}

}  // namespace kz::deploy
