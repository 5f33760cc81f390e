#include "cmd/deploy/planning/topology.h"

#include <algorithm>

#include "cmd/deploy/planning/extra_listeners.h"
#include "core/text/host_port.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::deploy {

const HostSpec* host_named(const ClusterSpec& spec, std::string_view name) {
  const auto host = std::ranges::find(spec.hosts, name, &HostSpec::name);
  return host == spec.hosts.end() ? nullptr : &*host;
}

std::vector<const HostSpec*> hosts_with(const ClusterSpec& spec, Role role) {
  std::vector<const HostSpec*> out;
  for (const HostSpec& host : spec.hosts) {
    if (host.has(role)) out.push_back(&host);
  }
  return out;
}

bool is_loopback(std::string_view address) {
  return equals_ignore_case(address, "localhost") || address == "::1" ||
         (address.starts_with("127.") && address.find_first_not_of("0123456789.") == std::string_view::npos);
}

bool is_within(std::string_view path, std::string_view directory) {
  return path.starts_with(directory) && (path.size() == directory.size() || path[directory.size()] == '/');
}

bool is_temporary(std::string_view path) { return is_within(path, "/tmp") || is_within(path, "/var/tmp"); }

HostPort zookeeper_endpoint(const ClusterSpec& spec, const HostSpec& host, const Settings& broker) {
  const ZooKeeperSpec& server = *host.zookeeper;
  const bool tls = equals_ignore_case(setting_or(broker, "zookeeper.ssl.client.enable"), "true");
  const auto secure = parse_host_port("host:" + setting_or(server.settings, "secureClientPort"));

  // A certificate is valid only for the address of the host.
  const std::string bound = setting_or(server.settings, "clientPortAddress");
  return {tls || spec.secure || is_wildcard_address(bound) ? host.address : bound,
          tls && secure ? secure->port : server.client_port};
}

std::string zookeeper_connect(const ClusterSpec& spec, const Settings& broker) {
  // Sorted by id and without observers, because each change of this value restarts all brokers.
  std::map<int32_t, std::string> voters;
  for (const HostSpec* host : hosts_with(spec, Role::kZooKeeper)) {
    if (!host->zookeeper->observer) voters[host->zookeeper->id] = zookeeper_endpoint(spec, *host, broker).text();
  }
  return join(voters, ",", [](const auto& voter) { return voter.second; }) + spec.zookeeper_chroot;
}

std::string bootstrap_servers(const ClusterSpec& spec) {
  return join(hosts_with(spec, Role::kBroker), ",",
              [](const HostSpec* host) { return host_port_text(host->address, host->broker->port); });
}

std::optional<std::string> key_with_own_address(const HostSpec& host) {
  const auto is_own = [](std::string_view address) { return !is_wildcard_address(address) && !is_loopback(address); };
  const auto binds_own = [&](const std::string& listener) {
    const auto bound = parse_host_port(trim(listener.substr(listener.rfind('/') + 1)));
    return bound && is_own(bound->host);
  };
  for (const Role role : kRoles) {
    if (!host.has(role)) continue;
    for (const auto& [key, value] : spec_settings(host, role)) {
      if (key == "advertised.listeners") return key;
      if (key == "listeners" && std::ranges::any_of(comma_list(value), binds_own)) return key;
      if (key == "clientPortAddress" && !is_wildcard_address(value)) return key;  // the brokers connect to it
      if (is_bind_address_key(key) && is_own(value)) return key;
    }
  }
  return std::nullopt;
}

int32_t server_id(const HostSpec& host, Role role) {
  return role == Role::kBroker ? host.broker->id : host.zookeeper->id;
}

std::vector<ServerPort> server_ports(const ClusterSpec& spec, const HostSpec& host, Role role) {
  if (role == Role::kBroker) {
    std::vector<ServerPort> out{{host.broker->port, "port"}};
    if (spec.secure) out.push_back({host.broker->internal_port, "internal-port"});
    for (const ExtraListener& extra : extra_listeners(host)) {
      out.push_back({static_cast<uint16_t>(extra.bound.port), "listener port"});
    }
    return out;
  }
  const ZooKeeperSpec& server = *host.zookeeper;
  std::vector<ServerPort> out{{server.client_port, "zookeeper-port"},
                              {server.quorum_port, "quorum-port"},
                              {server.election_port, "election-port"}};
  for (const char* key : {"admin.serverPort", "metricsProvider.httpPort", "observerMasterPort", "secureClientPort"}) {
    const auto port = parse_host_port("host:" + setting_value(server.settings, key).value_or(""));
    if (port) out.push_back({port->port, key});
  }
  return out;
}

std::vector<std::string> data_dirs(const HostSpec& host, Role role) {
  if (role == Role::kBroker) return host.broker->log_dirs;
  std::vector<std::string> out{host.zookeeper->data_dir};
  const auto log_dir = setting_value(host.zookeeper->settings, "dataLogDir");
  if (log_dir && *log_dir != out.front()) out.push_back(*log_dir);
  return out;
}

const Settings& spec_settings(const HostSpec& host, Role role) {
  return role == Role::kBroker ? host.broker->settings : host.zookeeper->settings;
}

std::optional<std::string> setting_value(const Settings& settings, const std::string& key) {
  const auto entry = settings.find(key);
  return entry == settings.end() ? std::nullopt : std::optional(entry->second);
}

std::string setting_or(const Settings& settings, const std::string& key) {
  return std::string(trim(setting_value(settings, key).value_or("")));
}

std::string server_label(const std::string& host, Role role) { return host + " " + role_name(role); }

}  // namespace kz::deploy
