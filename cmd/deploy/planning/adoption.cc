#include "cmd/deploy/planning/adoption.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "cmd/deploy/planning/apache_command.h"
#include "cmd/deploy/planning/apache_config.h"
#include "cmd/deploy/planning/initial_spec.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"
#include "core/text/host_port.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

Settings found_settings(const ApacheServer& server) {
  return apache_settings(server.role, server.config, server.launch);
}

ApacheInstall install_for_spec(const ApacheServer& server) {
  ApacheInstall install = server.install;
  // A unit has its own environment and arguments.
  if (install.unit.empty()) {
    install.environment = without_secrets(server.launch.environment);
    install.overrides = without_secrets(server.launch.overrides);
  }
  return install;
}

Fallible<void> adopt_broker(const ApacheServer& server, HostSpec& host, ClusterSpec& spec) {
  const Settings settings = found_settings(server);
  if (!setting_or(settings, "process.roles").empty()) {
    return failure("the server runs in KRaft mode", "kz can join only a cluster with ZooKeeper");
  }
  KZ_TRY(host.broker, broker_spec_of(settings, server.install.directory));
  KZ_TRY(const kafka::Endpoint endpoint, inter_broker_endpoint(settings));
  if (host.broker->id < 0) host.broker->id = server.stored_id.value_or(-1);
  if (host.broker->id < 0) return failure("the broker has no id yet", "wait until it has started");
  host.broker->apache = install_for_spec(server);
  host.user = server.install.user;
  if (!is_wildcard_address(endpoint.host)) host.address = endpoint.host;

  if (spec.cluster_id.empty()) spec.cluster_id = server.stored_cluster_id;
  if (!server.stored_cluster_id.empty() && spec.cluster_id != server.stored_cluster_id) {
    return failure(fmt::format("the broker belongs to cluster {}, and another one to {}", server.stored_cluster_id,
                               spec.cluster_id),
                   "kz deploy can adopt only machines whose servers all belong to one cluster");
  }
  const std::string connect = setting_or(settings, "zookeeper.connect");
  spec.zookeeper_chroot = connect.substr(std::min(connect.find('/'), connect.size()));
  if (spec.zookeeper_chroot == "/") spec.zookeeper_chroot.clear();
  return {};
}

Fallible<void> adopt_zookeeper(const ApacheServer& server, HostSpec& host) {
  const Settings settings = found_settings(server);
  KZ_TRY(const zk::QuorumConfig ensemble, ensemble_of(settings));
  const int32_t id = server.stored_id.value_or(1);  // a standalone server needs no myid
  KZ_TRY(host.zookeeper, zookeeper_spec_of(settings, server.install.directory, id));
  host.zookeeper->apache = install_for_spec(server);
  host.user = server.install.user;
  const auto own = ensemble.servers.find(id);
  if (own != ensemble.servers.end() && !is_wildcard_address(own->second.addresses.at(0).quorum.host)) {
    host.address = own->second.addresses.at(0).quorum.host;
  }
  return {};
}

Fallible<void> adopt_machine(const FoundMachine& machine, ClusterSpec& spec) {
  std::vector<ApacheServer> servers = machine.servers;
  // The broker comes last, so that its address and its user become those of the host.
  std::ranges::stable_sort(servers, {}, [](const ApacheServer& s) { return std::pair(s.role, s.stored_id); });
  const size_t first = spec.hosts.size();
  std::map<Role, size_t> counts;
  std::set<std::string> configs;
  for (const ApacheServer& server : servers) {
    const size_t index = counts[server.role]++;
    if (first + index == spec.hosts.size()) {
      HostSpec& added = spec.hosts.emplace_back(machine.host);
      if (index > 0) {
        added.name += fmt::format("-{}", index + 1);
        added.install_dir += fmt::format("-{}", index + 1);
      }
    }
    HostSpec& host = spec.hosts[first + index];
    Fallible<void> adopted =
        server.role == Role::kBroker ? adopt_broker(server, host, spec) : adopt_zookeeper(server, host);
    if (!configs.insert(server.install.config).second)
      adopted = failure("two servers run with this file", "give each its own file");
    if (adopted) continue;
    return failure(fmt::format("{}: {}", machine.host.name, server.install.config), adopted.error());
  }
  return {};
}

// Returns the address of each member that a ZooKeeper server lists. Fails if the servers list different ones.
Fallible<std::map<ServerId, std::string>> listed_members(const std::vector<FoundMachine>& machines) {
  std::map<ServerId, std::string> members;
  size_t server_count = 0;
  for (const FoundMachine& machine : machines) {
    for (const ApacheServer& server : machine.servers) {
      if (server.role != Role::kZooKeeper) continue;
      KZ_TRY(const zk::QuorumConfig ensemble, ensemble_of(found_settings(server)));
      const auto is_listed = [&](const auto& member) { return members.contains(member.first); };
      if (++server_count > 1 && (server_count > members.size() || ensemble.servers.size() != members.size() ||
                                 !std::ranges::all_of(ensemble.servers, is_listed))) {
        return failure(fmt::format("{}: {} does not describe the same ensemble as the other ZooKeeper servers",
                                   machine.host.name, server.install.config),
                       "kz deploy can adopt only machines whose servers all belong to one cluster");
      }
      for (const auto& [id, member] : ensemble.servers) {
        std::string& address = members[id];
        if (!is_wildcard_address(member.addresses.at(0).quorum.host)) address = member.addresses.at(0).quorum.host;
      }
    }
  }
  return members;
}

// Returns the hosts in the first broker's zookeeper.connect.
std::vector<MissingServer> servers_to_connect_to(const std::vector<FoundMachine>& machines) {
  std::vector<MissingServer> servers;
  for (const FoundMachine& machine : machines) {
    for (const ApacheServer& server : machine.servers) {
      if (server.role != Role::kBroker) continue;
      const std::string connect = setting_or(found_settings(server), "zookeeper.connect");
      for (const std::string& item : comma_list(connect.substr(0, connect.find('/')))) {
        const auto address = parse_host_port(item);
        servers.push_back({"ZooKeeper", address ? address->host : item});
      }
      return servers;
    }
  }
  return servers;
}

}  // namespace

Fallible<HostSpec> host_to_adopt(const std::string& cluster, const std::string& destination,
                                 const std::string& local_dir) {
  KZ_TRY(ClusterSpec spec, initial_spec({.name = cluster, .hosts = {destination}, .local_dir = local_dir}));
  HostSpec host = std::move(spec.hosts.front());
  host.broker.reset();
  host.zookeeper.reset();
  host.service = ServiceManager::kAuto;
  return host;
}

Fallible<ClusterSpec> adopted_spec(const std::string& name, const std::vector<FoundMachine>& machines) {
  ClusterSpec spec{.name = name};
  for (const FoundMachine& machine : machines) KZ_RETURN_IF_ERROR(adopt_machine(machine, spec));
  KZ_RETURN_IF_ERROR(listed_members(machines));
  // The order of discovery depends on the first host.
  std::ranges::stable_sort(spec.hosts, {}, [](const HostSpec& host) {
    return host.broker ? std::pair(0, host.broker->id) : std::pair(1, host.zookeeper->id);
  });
  return spec;
}

std::string advertised_host(const BrokerState& broker) {
  return parse_host_port(broker.address).value_or(HostPort{}).host;
}

std::vector<MissingServer> missing_servers(const std::vector<FoundMachine>& machines, const ClusterSpec& spec,
                                           const KafkaState& kafka) {
  const auto is_found = [&](Role role, int64_t id) {
    return std::ranges::any_of(hosts_with(spec, role),
                               [&](const HostSpec* host) { return server_id(*host, role) == id; });
  };
  std::vector<MissingServer> missing;
  if (hosts_with(spec, Role::kZooKeeper).empty()) missing = servers_to_connect_to(machines);
  for (const auto& [id, address] : listed_members(machines).value_or(std::map<ServerId, std::string>())) {
    if (!is_found(Role::kZooKeeper, id)) missing.push_back({fmt::format("ZooKeeper {}", id), address});
  }
  for (const BrokerState& broker : kafka.brokers) {
    if (is_found(Role::kBroker, broker.id)) continue;
    missing.push_back({fmt::format("broker {}", broker.id), advertised_host(broker)});
  }
  for (const int32_t id : kafka.down_brokers) {
    if (!is_found(Role::kBroker, id)) missing.push_back({fmt::format("broker {}", id), ""});
  }
  return missing;
}

}  // namespace kz::deploy
