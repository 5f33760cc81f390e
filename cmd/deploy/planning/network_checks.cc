#include "cmd/deploy/planning/network_checks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <tuple>

#include "cmd/deploy/planning/machine_sharing.h"
#include "cmd/deploy/planning/preflight.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "core/text/host_port.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

constexpr int64_t kClockWarningMs = 1000;
constexpr int64_t kClockProblemMs = 30'000;

struct ReachedHost {
  const HostSpec* spec;
  const HostFacts* facts;
};

// Cloned virtual machines often share a machine id, but not their addresses. A machine may have no id.
bool on_one_machine(const ReachedHost& a, const ReachedHost& b) {
  return same_destination(*a.spec, *b.spec) ||
         (a.facts->machine_id == b.facts->machine_id && !a.facts->local_addresses.empty() &&
          std::ranges::is_permutation(a.facts->local_addresses, b.facts->local_addresses));
}

void check_machine_pair(const ClusterSpec& spec, const ReachedHost& a, const ReachedHost& b, Findings& out) {
  if (same_destination(*a.spec, *b.spec)) return;  // check_spec() has compared them
  if (on_one_machine(a, b)) {
    out.push_back(Finding::warning("same_machine", b.spec->name, {{"other_host", a.spec->name}}));
    if (a.spec->address != b.spec->address) check_shared_ports(spec, *a.spec, *b.spec, out);
    check_shared_dirs(*a.spec, *b.spec, out);
  } else if (!a.facts->machine_id.empty() && a.facts->machine_id == b.facts->machine_id) {
    out.push_back(Finding::warning("same_machine_id", b.spec->name, {{"other_host", a.spec->name}}));
  }
}

bool owns_any(const ReachedHost& host, const std::set<std::string>& ips) {
  return std::ranges::any_of(host.facts->local_addresses, [&](const std::string& ip) { return ips.contains(ip); });
}

// A host may resolve its own name to a loopback address, as Debian does. Its servers then bind all interfaces.
void check_own_loopback(const ClusterSpec& spec, const HostSpec& host, Findings& out) {
  if (!host.zookeeper || is_loopback(host.address)) return;
  if (lower(setting_value(server_settings(spec, host, Role::kZooKeeper), "quorumListenOnAllIPs").value_or("")) !=
      "false")
    return;
  out.push_back(Finding::problem("own_name_is_loopback", host.name, {{"address", host.address}}));
}

// Checks how the address of `target` resolves on each host. Returns the hosts that cannot use it.
std::set<std::string> check_address(const ClusterSpec& spec, const ReachedHost& target,
                                    const std::vector<ReachedHost>& hosts, Findings& out) {
  const std::string &name = target.spec->name, &address = target.spec->address;
  std::set<std::string> unresolved, loopback, misdirected;
  std::map<std::set<std::string>, std::vector<std::string>> observers;  // by the addresses that they get
  for (const ReachedHost& host : hosts) {
    const auto resolved = host.facts->resolved.find(address);
    if (resolved == host.facts->resolved.end()) continue;
    std::set<std::string> ips;
    std::ranges::remove_copy_if(resolved->second, std::inserter(ips, ips.end()), is_loopback);
    if (resolved->second.empty()) {
      unresolved.insert(host.spec->name);
    } else if (on_one_machine(host, target)) {
      if (ips.empty() && host.spec == target.spec) check_own_loopback(spec, *target.spec, out);
    } else if (ips.empty()) {
      loopback.insert(host.spec->name);
    } else {
      observers[ips].push_back(host.spec->name);
    }
  }
  if (!unresolved.empty()) {
    out.push_back(Finding::problem(
        "name_unresolved", name, {{"address", address}, {"on", boost::json::value_from(unresolved)}, {"host", name}}));
  }
  if (!loopback.empty()) {
    out.push_back(Finding::problem("name_is_loopback_elsewhere", name,
                                   {{"address", address}, {"on", boost::json::value_from(loopback)}, {"host", name}}));
  }
  std::vector<std::string> foreign;
  for (const auto& entry : observers) {
    const std::set<std::string>& ips = entry.first;
    if (owns_any(target, ips)) continue;
    const std::string seen = fmt::format("{} on {}", fmt::join(ips, ", "), fmt::join(entry.second, ", "));
    const auto owner = std::ranges::find_if(hosts, [&](const ReachedHost& host) { return owns_any(host, ips); });
    if (owner == hosts.end()) {
      foreign.push_back(seen);
      continue;
    }
    misdirected.insert(entry.second.begin(), entry.second.end());
    out.push_back(Finding::problem(
        "name_of_other_host", name,
        {{"address", address}, {"resolved", seen}, {"other_host", owner->spec->name}, {"host", name}}));
  }
  // An address that all hosts agree on and that no host owns is usually NAT. The connection test decides then.
  if (!foreign.empty() && observers.size() > 1) {
    out.push_back(Finding::warning("name_ambiguous", name,
                                   {{"address", address}, {"resolved", join(foreign, " and ")}, {"host", name}}));
  }
  unresolved.merge(loopback);
  unresolved.merge(misdirected);
  return unresolved;
}

void check_clocks(const std::vector<ReachedHost>& hosts, Findings& out) {
  if (hosts.empty()) return;
  const auto [behind, ahead] =
      std::ranges::minmax_element(hosts, {}, [](const ReachedHost& host) { return host.facts->clock_offset_ms; });
  const int64_t skew_ms = ahead->facts->clock_offset_ms - behind->facts->clock_offset_ms;
  if (skew_ms <= kClockWarningMs || on_one_machine(*behind, *ahead)) return;
  out.push_back(Finding::of(
      skew_ms > kClockProblemMs ? Level::kProblem : Level::kWarning, "clock_skew", ahead->spec->name,
      {{"seconds", fmt::format("{:.1f}", static_cast<double>(skew_ms) / 1000)}, {"other_host", behind->spec->name}}));
}

// A port that no connection has needed is only a warning, because its server may bind a single address.
void check_listen_failures(const ClusterFacts& facts, Findings& out) {
  for (const auto& entry : facts.listen_failures) {
    const std::string& host = entry.first;
    for (const ListenFailure& failed : entry.second) {
      const bool needed = std::ranges::any_of(facts.connections, [&](const ConnectionFacts& connection) {
        return connection.to == host && connection.port == failed.port && !connection.error.empty();
      });
      out.push_back(Finding::of(needed ? Level::kProblem : Level::kWarning, "cannot_listen", host,
                                {{"port", failed.port}, {"error", failed.error}, {"in_use", failed.in_use}}));
    }
  }
}

// Whether neither the agent nor the server could listen on the port. Another finding reports why.
bool is_port_unavailable(const ClusterFacts& facts, const std::string& host, uint16_t port) {
  const auto failures = facts.listen_failures.find(host);
  if (failures != facts.listen_failures.end() && std::ranges::count(failures->second, port, &ListenFailure::port) > 0) {
    return true;
  }
  return std::ranges::any_of(kRoles, [&](Role role) {
    const ServerFacts& server = facts.hosts.at(host).server(role);
    const auto found = std::ranges::find(server.ports, port, &PortFacts::port);
    return found != server.ports.end() && found->busy && !server.running() && !server.step_running;
  });
}

// `explained` has, for each host, the hosts whose connections to it fail for a reason that was already reported.
void check_connections(const ClusterFacts& facts, const std::map<std::string, std::set<std::string>>& explained,
                       Findings& out) {
  std::map<std::tuple<std::string, std::string, uint16_t, std::string>, std::set<std::string>> failed;
  for (const ConnectionFacts& connection : facts.connections) {
    const auto target = explained.find(connection.to);
    if (connection.error.empty() || target == explained.end() || target->second.contains(connection.from)) continue;
    if (is_port_unavailable(facts, connection.to, connection.port)) continue;
    failed[{connection.to, connection.address, connection.port, connection.error}].insert(connection.from);
  }
  for (const auto& [target, sources] : failed) {
    const auto& [host, address, port, error] = target;
    out.push_back(Finding::problem("cannot_connect", host,
                                   {{"sources", boost::json::value_from(sources)},
                                    {"endpoint", host_port_text(address, port)},
                                    {"error", error},
                                    {"address", address},
                                    {"host", host},
                                    {"port", port}}));
  }
}

}  // namespace

std::vector<ConnectionFacts> required_connections(const ClusterSpec& spec) {
  std::vector<ConnectionFacts> out;
  for (const HostSpec& from : spec.hosts) {
    for (const HostSpec& to : spec.hosts) {
      const auto add = [&](uint16_t port) { out.push_back({from.name, to.name, to.address, port, ""}); };
      if (from.broker && to.zookeeper && !to.zookeeper->observer) {
        // A server that is deliberately limited to loopback serves only the broker of its own machine.
        const auto [address, port] = zookeeper_endpoint(spec, to, from.broker->settings);
        if (address == to.address || !is_loopback(address)) out.push_back({from.name, to.name, address, port, ""});
      }
      if (from.zookeeper && to.zookeeper && &from != &to) {
        add(to.zookeeper->quorum_port);
        add(to.zookeeper->election_port);
      }
      // The controller also connects to its own advertised address.
      if (from.broker && to.broker) {
        add(to.broker->port);
        if (spec.secure) add(to.broker->internal_port);
      }
    }
  }
  return out;
}

void check_network(const ClusterSpec& spec, const ClusterFacts& facts, Findings& out) {
  std::vector<ReachedHost> hosts;
  for (const HostSpec& host : spec.hosts) {
    if (const auto found = facts.hosts.find(host.name); found != facts.hosts.end()) {
      hosts.push_back({&host, &found->second});
    }
  }
  std::map<std::string, std::set<std::string>> explained;
  for (size_t i = 0; i < hosts.size(); ++i) {
    if (hosts.size() > 1 && !is_local(*hosts[i].spec) && hosts[i].facts->local_addresses.empty()) {
      out.push_back(Finding::problem("interfaces_unchecked", hosts[i].spec->name));
    }
    for (size_t k = i + 1; k < hosts.size(); ++k) check_machine_pair(spec, hosts[i], hosts[k], out);
    explained[hosts[i].spec->name] = check_address(spec, hosts[i], hosts, out);
  }
  check_clocks(hosts, out);
  check_listen_failures(facts, out);
  check_connections(facts, explained, out);
}

}  // namespace kz::deploy
