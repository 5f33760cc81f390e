// Queries about the hosts, addresses, ports and directories of a ClusterSpec. Pure functions.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/deploy/model/spec.h"
#include "core/text/host_port.h"

namespace kz::deploy {

inline constexpr Role kRoles[] = {Role::kZooKeeper, Role::kBroker};

// Returns null if there is no such host.
const HostSpec* host_named(const ClusterSpec& spec, std::string_view name);
// In the order of the file.
std::vector<const HostSpec*> hosts_with(const ClusterSpec& spec, Role role);

// Whether the host is on the operator's machine.
inline bool is_local(const HostSpec& host) { return host.ssh.destination.empty(); }
// Whether the address is "localhost" or a loopback IP address.
bool is_loopback(std::string_view address);
// Returns the host's address if its servers bind only that, and otherwise "".
inline std::string bind_address(const HostSpec& host) {
  return host.all_interfaces == false || is_loopback(host.address) ? host.address : "";
}
inline bool is_wildcard_address(std::string_view name) { return name.empty() || name == "0.0.0.0" || name == "::"; }

// Whether a normalized path is the directory itself or lies below it.
bool is_within(std::string_view path, std::string_view directory);
// Whether the path is below /tmp or /var/tmp.
bool is_temporary(std::string_view path);

std::optional<std::string> setting_value(const Settings& settings, const std::string& key);
// Returns the trimmed value, or "" if the key is missing.
std::string setting_or(const Settings& settings, const std::string& key);
// Names a server in plans and findings, such as "node1 broker".
std::string server_label(const std::string& host, Role role);

// Where a broker connects to the host's ZooKeeper server. If the settings of the `broker` enable TLS to ZooKeeper,
// the port is secureClientPort.
HostPort zookeeper_endpoint(const ClusterSpec& spec, const HostSpec& host, const Settings& broker);
// The value of zookeeper.connect: the endpoints of the voters, followed by the chroot.
std::string zookeeper_connect(const ClusterSpec& spec, const Settings& broker = {});
// The addresses of all brokers for clients, separated by commas.
std::string bootstrap_servers(const ClusterSpec& spec);

// A trailing '*' in the pattern matches any suffix.
inline bool matches_key_pattern(std::string_view pattern, std::string_view key) {
  return pattern.ends_with('*') ? key.starts_with(pattern.substr(0, pattern.size() - 1)) : key == pattern;
}

// Whether the key limits a port, other than those of listeners and clientPort, to one address of its host.
inline bool is_bind_address_key(std::string_view key) {
  return key == "admin.serverAddress" || key == "kz.metrics.host" || key == "metricsProvider.httpHost" ||
         key == "secureClientPortAddress";
}
// Returns a key of the host's settings whose value fits no other host, because it has an address of this one.
std::optional<std::string> key_with_own_address(const HostSpec& host);

struct ServerPort {
  uint16_t port = 0;
  const char* key = "";  // in cluster.toml
};

// The following functions require host.has(role).
int32_t server_id(const HostSpec& host, Role role);
// The ports that the server may listen on.
std::vector<ServerPort> server_ports(const ClusterSpec& spec, const HostSpec& host, Role role);
// A broker's log directories, or ZooKeeper's dataDir followed by its dataLogDir if it has one.
std::vector<std::string> data_dirs(const HostSpec& host, Role role);
// The keys that cluster.toml sets for the server.
const Settings& spec_settings(const HostSpec& host, Role role);

}  // namespace kz::deploy
