#include "cmd/deploy/planning/binding.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "core/text/join.h"

namespace kz::deploy {
namespace {

std::vector<std::string> ips_on(const HostFacts& observer, const std::string& address) {
  const auto found = observer.resolved.find(address);
  return found == observer.resolved.end() ? std::vector<std::string>() : found->second;
}

// Returns the IP address that a server binds for the host's address: the only one, preferring IPv4 as the servers do.
// Returns "" behind NAT, where the name resolves to 127.0.1.1 as on Debian, and where it stands for several interfaces.
std::string bindable_ip(const HostSpec& host, const HostFacts& facts) {
  std::vector<std::string> ips = ips_on(facts, host.address);
  const auto is_ipv6 = [](const std::string& ip) { return ip.contains(':'); };
  if (!std::ranges::all_of(ips, is_ipv6)) std::erase_if(ips, is_ipv6);
  const bool own = ips.size() == 1 && !is_loopback(ips[0]) && std::ranges::count(facts.local_addresses, ips[0]) > 0;
  return own ? ips[0] : "";
}

// The other hosts must also mean that interface by the address.
bool address_is_enough(const HostSpec& host, const ClusterFacts& facts) {
  if (is_loopback(host.address)) return true;
  const std::string ip = bindable_ip(host, facts.hosts.at(host.name));
  return !ip.empty() && std::ranges::all_of(facts.hosts, [&](const auto& observer) {
    const std::vector<std::string> seen = ips_on(observer.second, host.address);
    return seen.empty() || std::ranges::count(seen, ip) > 0;
  });
}

bool has_kept_all_interfaces(const HostSpec& host, const ClusterFacts& facts) {
  if (host.all_interfaces.has_value() || !facts.hosts.contains(host.name)) return false;
  return address_is_enough(host, facts) && std::ranges::any_of(kRoles, [&](Role role) {
           const std::optional<Release>& installed = facts.hosts.at(host.name).server(role).current;
           return installed && bound_address(*installed).empty();
         });
}

}  // namespace

bool binds_all_interfaces(const ClusterSpec& spec, const HostSpec& host, Role role, const ClusterFacts& facts) {
  if (host.all_interfaces.has_value()) return *host.all_interfaces;
  if (const std::optional<Release>& installed = facts.hosts.at(host.name).server(role).current) {
    const std::string bound = bound_address(*installed);
    return bound.empty() || (bound != host.address && !address_is_enough(host, facts));
  }
  return !address_is_enough(host, facts) ||
         std::ranges::any_of(spec.hosts, [&](const HostSpec& other) { return has_kept_all_interfaces(other, facts); });
}

void check_binding(const HostSpec& host, const Release& target, const ClusterFacts& facts, Findings& out) {
  const HostFacts& found = facts.hosts.at(host.name);
  const std::vector<std::string> ips = ips_on(found, host.address);
  if (is_loopback(host.address) || ips.empty()) return;  // the preflight checks report a name that does not resolve
  const auto add = [&](Level level, const char* code, bool bindable) {
    add_once(out, Finding::of(level, code, host.name,
                              {{"host", host.name},
                               {"address", host.address},
                               {"ips", ips[0] == host.address ? "" : join(ips, " and ")},
                               {"bindable", bindable}}));
  };

  if (const std::string bound = bound_address(target); !bound.empty()) {
    if (bound != host.address || !bindable_ip(host, found).empty()) return;
    return add(Level::kProblem, "address_not_bindable", false);
  }
  const std::optional<Release>& installed = found.server(target.role).current;
  if (host.all_interfaces.has_value() || (installed && bound_address(*installed).empty())) return;
  add(Level::kNote, address_is_enough(host, facts) ? "all_interfaces_kept" : "all_interfaces_needed",
      !bindable_ip(host, found).empty());
}

}  // namespace kz::deploy
