// Selects the release that each server should run. See plan.h.
#include <algorithm>
#include <set>

#include "cmd/deploy/planning/binding.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/plan.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"

namespace kz::deploy {
namespace {

// Includes revisions that were rolled back, so that their numbers are not used for other changes.
int64_t latest_revision(const ClusterFacts& facts) {
  int64_t latest = 0;
  for (const auto& [name, host] : facts.hosts) {
    for (const Role role : kRoles) {
      const ServerFacts& server = host.server(role);
      latest = std::max({latest, server.undone_revision, server.current ? server.current->revision : 0});
    }
  }
  return latest;
}

// A run is resumed if a server already has the latest revision from a run with the same targets.
int64_t revision_for(const std::string& targets_id, const ClusterFacts& facts) {
  const int64_t latest = latest_revision(facts);
  for (const auto& [name, host] : facts.hosts) {
    for (const Role role : kRoles) {
      const std::optional<Release>& current = host.server(role).current;
      if (current && current->revision == latest && current->targets_id == targets_id) return latest;
    }
  }
  return latest + 1;
}

Release wanted_release(const ClusterSpec& spec, const HostSpec& host, Role role, const ClusterFacts& facts) {
  const HostFacts& found = facts.hosts.at(host.name);
  const Release installed = found.server(role).current.value_or(Release());
  const Binary binary = facts.binaries.contains(host.name)
                            ? facts.binaries.at(host.name)
                            : Binary{.sha256 = installed.binary_sha256, .version = installed.version};
  HostSpec decided = host;
  decided.all_interfaces = binds_all_interfaces(spec, host, role, facts);
  return sealed(render_release(spec, decided, role, binary, uses_systemd(host, found)));
}

}  // namespace

Targets wanted_releases(const ClusterSpec& spec, const ClusterFacts& facts) {
  Targets targets;
  for (const Role role : kRoles) {
    for (const HostSpec* host : hosts_with(spec, role)) {
      if (!facts.hosts.contains(host->name)) continue;
      targets.emplace(ServerName{host->name, role}, wanted_release(spec, *host, role, facts));
    }
  }

  // This is the same when a host that was down catches up, so that one rollback undoes the change everywhere.
  std::set<std::string> inputs{spec_fingerprint(spec)};
  for (const auto& [server, release] : targets) inputs.insert(release.binary_sha256);
  const std::string targets_id = content_id({inputs.begin(), inputs.end()});
  const int64_t revision = revision_for(targets_id, facts);
  for (auto& [server, release] : targets) {
    const std::optional<Release>& current = facts.hosts.at(server.host).server(server.role).current;
    if (current && current->id == release.id) {
      release = *current;
    } else {
      release.revision = revision;
      release.targets_id = targets_id;
    }
  }
  return targets;
}

Targets rollback_releases(const ClusterSpec& spec, const ClusterFacts& facts) {
  const int64_t latest = latest_revision(facts);
  Targets targets;
  for (const Role role : kRoles) {
    for (const HostSpec* host : hosts_with(spec, role)) {
      const auto host_facts = facts.hosts.find(host->name);
      if (host_facts == facts.hosts.end()) continue;
      const ServerFacts& server = host_facts->second.server(role);
      if (server.current && server.previous && server.current->revision == latest) {
        targets.emplace(ServerName{host->name, role}, *server.previous);
      }
    }
  }
  return targets;
}

}  // namespace kz::deploy
