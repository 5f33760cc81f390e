#include "cmd/deploy/planning/change_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <set>

#include "cmd/deploy/model/layout.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/secure_settings.h"
#include "cmd/deploy/planning/topology.h"
#include "core/text/join.h"
#include "core/text/text.h"
#include "core/zk/config/quorum_config.h"

namespace kz::deploy {
namespace {

bool has_server_id(const ClusterSpec& spec, Role role, const std::string& id) {
  return std::ranges::any_of(hosts_with(spec, role),
                             [&](const HostSpec* host) { return std::to_string(server_id(*host, role)) == id; });
}

void check_unlisted_brokers(const ClusterSpec& spec, const KafkaState& kafka, Findings& out) {
  for (const BrokerState& broker : kafka.brokers) {
    if (has_server_id(spec, Role::kBroker, std::to_string(broker.id))) continue;
    out.push_back(
        Finding::problem("broker_unlisted", fmt::format("broker {}", broker.id), {{"address", broker.address}}));
  }
  for (const int32_t id : kafka.down_brokers) {
    if (has_server_id(spec, Role::kBroker, std::to_string(id))) continue;
    out.push_back(Finding::warning("down_broker_unlisted", fmt::format("broker {}", id), {{"broker", id}}));
  }
}

std::set<std::string> voter_ids(const HostSpec& host, const Settings& zoo_cfg) {
  constexpr std::string_view kPrefix = "server.";
  std::set<std::string> out;
  for (const auto& [key, value] : zoo_cfg) {
    if (key.starts_with(kPrefix) && !value.contains(":observer")) out.insert(key.substr(kPrefix.size()));
  }
  if (out.empty()) out.insert(std::to_string(host.zookeeper->id));  // a standalone server
  return out;
}

// During a rolling restart, both ensembles exist. Their majorities surely overlap only if they differ by one voter.
void check_ensemble_change(const ClusterSpec& spec, const HostSpec& host, const Settings& installed,
                           const Settings& wanted, Findings& out) {
  const std::set<std::string> before = voter_ids(host, installed), after = voter_ids(host, wanted);
  std::vector<std::string> changed;
  std::ranges::set_symmetric_difference(before, after, std::back_inserter(changed));
  if (changed.size() > 1) {
    add_once(out, Finding::problem("voters_change_at_once", "ZooKeeper",
                                   {{"before", join(before, ",")}, {"after", join(after, ",")}}));
  } else if (changed.size() == 1 && after.contains(changed[0]) && !has_server_id(spec, Role::kZooKeeper, changed[0])) {
    out.push_back(
        Finding::problem("voter_removed", server_label(host.name, Role::kZooKeeper), {{"voter", changed[0]}}));
  }
}

zk::QuorumConfig ensemble_in(const Settings& zoo_cfg) {
  zk::QuorumConfig ensemble;
  for (const auto& [key, value] : zoo_cfg) (void)zk::add_quorum_property(ensemble, key, value);
  return ensemble;
}

// A server connects to the ports that its own file lists. The first one to restart could therefore not rejoin the
// others, and the second restart would end the quorum.
void check_peer_port_change(const Settings& started, const Settings& wanted, Findings& out) {
  const zk::QuorumConfig before = ensemble_in(started), after = ensemble_in(wanted);
  std::vector<std::string> changes;
  size_t common_count = 0;
  for (const auto& [id, server] : before.servers) {
    const auto next = after.servers.find(id);
    if (next == after.servers.end()) continue;
    ++common_count;
    const zk::QuorumServer::Address &from = server.addresses.front(), &to = next->second.addresses.front();
    if (from.quorum.port != to.quorum.port) changes.push_back(fmt::format("quorum-port of server {}", id));
    if (from.election.port != to.election.port) changes.push_back(fmt::format("election-port of server {}", id));
  }
  if (changes.empty() || common_count == 1) return;
  add_once(out, Finding::problem("peer_port_changes", "ZooKeeper", {{"ports", boost::json::value_from(changes)}}));
}

std::string chroot_in(const Settings& settings) {
  const std::string connect = setting_value(settings, "zookeeper.connect").value_or("");
  return connect.substr(std::min(connect.find('/'), connect.size()));
}

void check_broker_identity(const HostSpec& host, const Settings& installed, const Settings& wanted, Findings& out) {
  const std::string where = server_label(host.name, Role::kBroker);
  if (const auto id = setting_value(installed, "broker.id"); id && id != setting_value(wanted, "broker.id")) {
    out.push_back(Finding::problem("broker_id_changes", where,
                                   {{"before", *id}, {"after", host.broker->id}, {"host", host.name}}));
  }
  const std::vector<std::string> dirs = comma_list(setting_value(wanted, "log.dirs").value_or(""));
  for (const std::string& dir : comma_list(setting_value(installed, "log.dirs").value_or(""))) {
    if (std::ranges::find(dirs, dir) != dirs.end()) continue;
    out.push_back(Finding::problem("log_dir_removed", where, {{"path", dir}, {"host", host.name}}));
  }
  if (chroot_in(installed) != chroot_in(wanted)) {
    out.push_back(
        Finding::problem("chroot_changes", where, {{"before", chroot_in(installed)}, {"after", chroot_in(wanted)}}));
  }
}

void check_zookeeper_identity(const HostSpec& host, const Settings& installed, const Settings& wanted, Findings& out) {
  for (const char* key : {"dataDir", "dataLogDir"}) {
    const auto dir_in = [&](const Settings& settings) {
      return setting_value(settings, key).value_or(setting_value(settings, "dataDir").value_or(""));
    };
    if (dir_in(installed) == dir_in(wanted)) continue;
    out.push_back(Finding::problem(
        "zookeeper_dir_changes", server_label(host.name, Role::kZooKeeper),
        {{"key", key}, {"before", dir_in(installed)}, {"after", dir_in(wanted)}, {"host", host.name}}));
    return;
  }
}

// Whether the release listens on the spec's ports, through which the agents observe the server.
bool has_spec_ports(const ClusterSpec& spec, const HostSpec& host, const Release& release) {
  const Settings settings = release_settings(release);
  if (release.role == Role::kZooKeeper) {
    const std::string port = std::to_string(host.zookeeper->client_port);
    return setting_value(settings, "clientPort") == port || setting_value(settings, "secureClientPort") == port;
  }
  const std::string listeners = setting_value(settings, "listeners").value_or("") + ",";
  const auto has_port = [&listeners](uint16_t port) { return listeners.contains(fmt::format(":{},", port)); };
  const bool has_internal = spec.secure && listeners.starts_with("CLIENT://");
  return has_port(host.broker->port) && (!has_internal || has_port(host.broker->internal_port));
}

// A server on another port looks as if it were down, so nothing would protect its quorum or its partitions.
void check_port_change(const ClusterSpec& spec, const HostSpec& host, const ServerFacts& server, const Release& target,
                       Findings& out) {
  const std::string where = server_label(host.name, target.role);
  const char* const keys = target.role == Role::kBroker ? "port or internal-port" : "zookeeper-port";
  if (!has_spec_ports(spec, host, target)) {
    out.push_back(Finding::problem("rollback_changes_port", where, {{"keys", keys}}));
  } else if (server.running() && !has_spec_ports(spec, host, *server.started)) {
    out.push_back(Finding::problem("port_changes", where,
                                   {{"keys", keys}, {"host", host.name}, {"role", role_name(target.role)}}));
  }
}

// The names and addresses under which brokers may know a host: the present ones, and those of earlier releases.
std::set<std::string> names_of_zookeeper_host(const HostSpec& host, const HostFacts& facts) {
  std::set<std::string> names(facts.local_addresses.begin(), facts.local_addresses.end());
  names.insert(host.address);
  for (const std::optional<Release>& release :
       {facts.zookeeper.started, facts.zookeeper.current, facts.zookeeper.previous}) {
    const Settings settings = release_settings(release.value_or(Release()));
    names.insert(setting_or(settings, "clientPortAddress"));
    const zk::QuorumConfig ensemble = ensemble_in(settings);
    if (const auto own = ensemble.servers.find(host.zookeeper->id); own != ensemble.servers.end())
      names.insert(own->second.addresses.front().quorum.host);
  }
  return names;
}

// Whether the host's ZooKeeper server, with this release, listens on an address of the broker's zookeeper.connect.
bool serves_broker(const HostSpec& host, const HostFacts& facts, const Release& release, const Release& broker) {
  const Settings settings = release_settings(release);
  const std::string connect = setting_or(release_settings(broker), "zookeeper.connect");
  const auto resolves_to = [&facts](const std::string& name, const std::string& ip) {
    return facts.resolved.contains(name) && std::ranges::count(facts.resolved.at(name), ip) > 0;
  };
  for (const std::string& text : comma_list(connect.substr(0, connect.find('/')))) {
    const HostPort address = parse_host_port(text).value_or(HostPort());
    for (const std::string key : {"clientPort", "secureClientPort"}) {
      if (setting_or(settings, key) != std::to_string(address.port)) continue;
      const std::string bound = setting_or(settings, key + "Address");
      if (is_wildcard_address(bound) ? names_of_zookeeper_host(host, facts).contains(address.host)
                                     : bound == address.host || resolves_to(address.host, bound))
        return true;
    }
  }
  return false;
}

bool have_same_client_addresses(const Release& first, const Release& second) {
  const Settings a = release_settings(first), b = release_settings(second);
  return std::ranges::all_of(
      std::array{"clientPort", "clientPortAddress", "secureClientPort", "secureClientPortAddress"},
      [&](const char* key) { return setting_or(a, key) == setting_or(b, key); });
}

// A ZooKeeper server that is installed on a reachable host, before and after a change.
struct ZooKeeperChange {
  const HostSpec* host = nullptr;
  Release before;
  std::optional<Release> after;  // empty if the server is removed
};

std::vector<ZooKeeperChange> zookeeper_changes(const ClusterSpec& spec, const ClusterFacts& facts,
                                               const std::map<ServerName, Release>& targets,
                                               const std::string& leaving) {
  std::vector<ZooKeeperChange> changes;
  for (const HostSpec* host : hosts_with(spec, Role::kZooKeeper)) {
    const auto found = facts.hosts.find(host->name);
    if (found == facts.hosts.end() || !found->second.zookeeper.current) continue;
    const ServerFacts& server = found->second.zookeeper;
    const auto target = targets.find({host->name, Role::kZooKeeper});
    changes.push_back({host, server.started.value_or(*server.current), std::nullopt});
    if (host->name != leaving) changes.back().after = target != targets.end() ? target->second : *server.current;
  }
  return changes;
}

}  // namespace

void check_zookeeper_addresses(const ClusterSpec& spec, const ClusterFacts& facts,
                               const std::map<ServerName, Release>& targets, const std::string& leaving,
                               Findings& out) {
  const std::vector<ZooKeeperChange> changes = zookeeper_changes(spec, facts, targets, leaving);
  std::vector<std::string> moving;
  for (const auto& [host, before, after] : changes) {
    if (!after || !have_same_client_addresses(before, *after)) moving.push_back(host->name);
  }

  std::vector<std::string> stranded;
  for (const HostSpec* broker_host : hosts_with(spec, Role::kBroker)) {
    const std::string& name = broker_host->name;
    if (!facts.hosts.contains(name)) {
      // Its broker may be running and may have missed earlier changes, so any address can be the last that it knows.
      if (name == leaving || moving.empty()) continue;
      out.push_back(Finding::problem("address_changes_without_host", "ZooKeeper",
                                     {{"host", name}, {"moving", join(moving, " and on ")}}));
      continue;
    }

    const ServerFacts& broker = facts.hosts.at(name).broker;
    if (!broker.running()) continue;
    bool served_now = false, served_later = false;
    for (const auto& [host, before, after] : changes) {
      served_now |= serves_broker(*host, facts.hosts.at(host->name), before, *broker.started);
      served_later |= after && serves_broker(*host, facts.hosts.at(host->name), *after, *broker.started);
    }
    if (served_now && !served_later) stranded.push_back(name);
  }

  if (stranded.empty()) return;
  out.push_back(
      Finding::problem("brokers_stranded", "ZooKeeper", {{"hosts", join(stranded, " and on ")}, {"leaving", leaving}}));
}

void check_membership(const ClusterSpec& spec, const ClusterFacts& facts, Findings& out) {
  if (facts.kafka && !spec.cluster_id.empty() && facts.kafka->cluster_id != spec.cluster_id) {
    out.push_back(Finding::problem("other_cluster_id", "cluster " + spec.name,
                                   {{"found", facts.kafka->cluster_id}, {"expected", spec.cluster_id}}));
    return;
  }
  std::set<std::string> unlisted;
  for (const auto& [name, host] : facts.hosts) {
    if (host.returned) {
      out.push_back(returned_host_finding(name));
      continue;
    }
    std::ranges::copy_if(host.members, std::inserter(unlisted, unlisted.end()),
                         [&](const std::string& member) { return host_named(spec, member) == nullptr; });
    const HostSpec* listed = host_named(spec, name);
    for (const Role role : kRoles) {
      const ServerFacts& server = host.server(role);
      if (listed == nullptr || listed->has(role) || (!server.current && !server.running())) continue;
      out.push_back(
          Finding::problem("role_unlisted", server_label(name, role), {{"role", role_name(role)}, {"host", name}}));
    }
  }
  for (const std::string& name : unlisted) {
    out.push_back(Finding::problem("host_unlisted", name, {{"host", name}}));
  }
  if (facts.kafka) check_unlisted_brokers(spec, *facts.kafka, out);
}

void check_installed_ids(const HostSpec& host, const HostFacts& facts, Findings& out) {
  for (const Role role : kRoles) {
    const ServerFacts& server = facts.server(role);
    if (!host.has(role) || !server.current) continue;
    std::string id = setting_or(release_settings(*server.current), "broker.id");
    if (id.empty() && !server.dirs.empty() && server.dirs.front().stored_id)
      id = std::to_string(*server.dirs.front().stored_id);
    if (id.empty() || id == std::to_string(server_id(host, role))) continue;
    out.push_back(Finding::problem("server_id_differs", server_label(host.name, role),
                                   {{"found", id}, {"expected", server_id(host, role)}, {"role", role_name(role)}}));
  }
}

void check_target(const ClusterSpec& spec, const HostSpec& host, const ServerFacts& server, const Release& target,
                  Findings& out) {
  if (!server.current) return;
  const Release& current = *server.current;
  const std::string unit = unit_name(spec.name, host, target.role);
  if (!current.unit.empty() && !current.unit.contains("=" + unit.substr(0, unit.rfind('.')) + "\n")) {
    out.push_back(Finding::problem("installed_under_other_name", server_label(host.name, target.role),
                                   {{"path", host.install_dir}}));
  }
  check_secure_change(spec, host, server, target, out);
  check_port_change(spec, host, server, target, out);
  const Settings installed = release_settings(current), wanted = release_settings(target);
  if (target.role == Role::kBroker) {
    check_broker_identity(host, installed, wanted, out);
  } else {
    check_zookeeper_identity(host, installed, wanted, out);
    check_ensemble_change(spec, host, installed, wanted, out);
    if (server.running()) check_peer_port_change(release_settings(*server.started), wanted, out);
  }
}

}  // namespace kz::deploy
