#include "cmd/deploy/planning/binding.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"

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

void check_binding(const HostSpec& host, const Release& target, const ClusterFacts& facts, cmd::Findings& out) {
  const HostFacts& found = facts.hosts.at(host.name);
  const std::vector<std::string> ips = ips_on(found, host.address);
  if (is_loopback(host.address) || ips.empty()) return;  // the preflight checks report a name that does not resolve
  const std::string why = ips[0] == host.address
                              ? host.address + " is not an address of the host"
                              : fmt::format("{} resolves to {} on the host", host.address, fmt::join(ips, " and "));
  const auto add_once = [&](cmd::Level level, std::string what, std::string remedy) {
    const auto is_same = [&](const cmd::Finding& each) { return each.where == host.name && each.what == what; };
    if (std::ranges::none_of(out, is_same)) out.push_back({level, host.name, std::move(what), std::move(remedy)});
  };

  if (const std::string bound = bound_address(target); !bound.empty()) {
    if (bound != host.address || !bindable_ip(host, found).empty()) return;
    return add_once(cmd::Level::kProblem, "its servers cannot bind only its address, because " + why,
                    "correct address or /etc/hosts, or set all-interfaces = true");
  }
  const std::optional<Release>& installed = found.server(target.role).current;
  if (host.all_interfaces.has_value() || (installed && bound_address(*installed).empty())) return;
  if (address_is_enough(host, facts)) {
    return add_once(cmd::Level::kNote, "its servers bind all interfaces, like those that are installed",
                    "to bind only the address, set all-interfaces = false");
  }
  add_once(cmd::Level::kNote,
           "its servers bind all interfaces, because " +
               (bindable_ip(host, found).empty() ? why : host.address + " resolves differently on other hosts"),
           "to bind only one, set address to its IP address");
}

}  // namespace kz::deploy
