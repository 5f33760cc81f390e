// Interprets the configuration files of Apache's servers. Pure functions.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "cmd/deploy/model/apache_launch.h"
#include "core/base/failure.h"
#include "core/kafka/endpoint.h"
#include "core/zk/config/quorum_config.h"

namespace kz::deploy {

// Converts a release or a protocol version to a comparable number: "2.7.1" and "2.7-IV2" are 207. Unlike
// config::parse_protocol_version(), it accepts releases that kz does not know. Returns 0 if the text is invalid.
int32_t release_number(std::string_view version);
// The inverse: 207 is "2.7".
std::string release_name(int32_t number);

// Returns the settings that Apache's server runs with, in keys that kz understands. The keys that Kafka 3.0 removed,
// such as `port` and `host.name`, become `listeners` and `advertised.listeners`.
Settings apache_settings(Role role, const std::string& config_text, const ApacheLaunch& launch);

// Fails if a value comes from a variable of the process through a config provider. kz deploy does not carry these over.
Fallible<void> check_no_variables(const Settings& settings);

// Returns the trimmed value, or `fallback` if the key is missing.
std::string setting_or(const Settings& settings, const std::string& key, std::string_view fallback = {});
// Resolves a path of the configuration against the server's working directory.
std::string absolute_from(const std::string& directory, const std::string& path);

// The advertised listener that other brokers connect to. Its host is empty if the broker advertises its own name.
Fallible<kafka::Endpoint> inter_broker_endpoint(const Settings& settings);
// Returns the id, port, rack and log directories. The id is -1 if it was generated.
Fallible<BrokerSpec> broker_spec_of(const Settings& settings, const std::string& directory);

// Whether the key is one of the server.N, group.N and weight.N lines.
bool is_ensemble_key(std::string_view key);
// Empty for a standalone server.
Fallible<zk::QuorumConfig> ensemble_of(const Settings& settings);
// Returns the ports and the data directory of the server with this id.
Fallible<ZooKeeperSpec> zookeeper_spec_of(const Settings& settings, const std::string& directory, int32_t id);

}  // namespace kz::deploy
