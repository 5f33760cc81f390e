#include "cmd/deploy/operations/records.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "cmd/deploy/model/host_requests.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/process/random_bytes.h"
#include "core/base/result.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

constexpr size_t kDeployIdBytes = 12;

Fallible<void> update_records(const Deployment& deployment, ClusterFacts& facts,
                              const std::function<HostRecord(const HostSpec&, const HostRecord&)>& next) {
  for (const std::string& name : deployment.reachable()) {
    HostRecord& record = facts.hosts.at(name).record;
    HostRecord wanted = next(deployment.host(name), record);
    if (wanted == record) continue;
    KZ_RETURN_IF_ERROR(deployment.call(name, WriteRecord{wanted}));
    record = std::move(wanted);
  }
  return {};
}

bool has_owned_dir(const HostFacts& host) {
  return std::ranges::any_of(
      kRoles, [&host](Role role) { return std::ranges::any_of(host.server(role).dirs, &DataDirFacts::owned); });
}

// Returns a directory that a new server would take over from an unknown owner, or "".
std::string unknown_data_dir(const HostSpec& host, const HostFacts& facts) {
  for (const Role role : kRoles) {
    if (!host.has(role) || facts.server(role).current) continue;
    for (const DataDirFacts& dir : facts.server(role).dirs) {
      if (dir.has_data && !dir.owned && facts.record.deploy_id.empty()) return dir.path;
    }
  }
  return {};
}

}  // namespace

// A host's record is a file in which the host remembers its cluster. The cluster's id is the deploy-id of cluster.toml,
// not Kafka's cluster id. Later commands reject a host whose record has another id, so that a wrong file cannot change
// another cluster. `apply` and the restore of a backup call this after the operator has confirmed their changes.
Fallible<void> claim_hosts(Deployment& deployment, ClusterFacts& facts) {
  const ClusterSpec& spec = deployment.spec();
  // A host has the cluster's id if it has a record, or if one of its data directories is `owned`: it contains the
  // cluster's owner file, which claim_data_dirs() writes.
  const auto claimed = [&spec](const auto& entry) {
    return !entry.second.record.deploy_id.empty() || (!spec.deploy_id.empty() && has_owned_dir(entry.second));
  };

  // Only the operator can say whether data or servers without a record belong to this cluster. confirm() fails if the
  // operator declines; its empty argument means that a plain "yes" is enough.
  for (const auto& [name, host] : facts.hosts) {
    if (const std::string dir = unknown_data_dir(deployment.host(name), host); !dir.empty()) {
      KZ_RETURN_IF_ERROR(deployment.frontend().confirm(
          fmt::format("{} on {} has data, but no record of its cluster. Does it belong to this one?", dir, name), ""));
    }
    // require_claimed() succeeds unless the host has installed servers and no record. A file without an id needs no
    // question: it describes a cluster that was deployed before hosts had records.
    if (spec.deploy_id.empty() || require_claimed(name, host)) continue;
    KZ_RETURN_IF_ERROR(deployment.frontend().confirm(
        name + " has servers, but no record of their cluster. Do they belong to this one?", ""));
  }

  // If no host has the cluster's id, generate a new one, unless an unreachable host may have the id of the file.
  // save_deploy_id() also updates `spec`, but only if it has saved the file. Any existing record has the file's id,
  // because check_identity() has rejected the host otherwise.
  const bool may_be_elsewhere = !spec.deploy_id.empty() && !deployment.unreachable().empty();
  if (std::ranges::none_of(facts.hosts, claimed) && !may_be_elsewhere) {
    const Fallible<void> saved = deployment.save_deploy_id(hex_text(server::random_bytes(kDeployIdBytes)));
    if (spec.deploy_id.empty()) KZ_RETURN_IF_ERROR(saved);  // a read-only file works with an id that the user wrote
  }

  // A new record inherits the other hosts' list of the servers that `remove` or `replace` took out of the cluster.
  // Existing records stay as they are.
  const std::vector<RemovedHost> removed = removed_hosts(facts);
  return update_records(deployment, facts, [&](const HostSpec& host, const HostRecord& record) {
    if (!record.deploy_id.empty()) return record;
    return HostRecord{.deploy_id = spec.deploy_id, .cluster = spec.name, .host = host.name, .removed = removed};
  });
}

Fallible<void> claim_data_dirs(const Deployment& deployment, const ClusterFacts& facts, const Plan& plan) {
  for (const Role role : kRoles) {
    for (const std::string& name : deployment.reachable(role)) {
      const HostFacts& host = facts.hosts.at(name);
      const auto change = std::ranges::find(plan.changes, ServerName{name, role}, &ServerChange::server);
      const bool staged = change != plan.changes.end() && !change->target.id.empty();
      if (!staged && !host.server(role).current) continue;
      const Release& release = staged ? change->target : *host.server(role).current;

      const ClaimData request{role, unclaimed_data_dirs(deployment.host(name), release, host)};
      if (request.dirs.empty()) continue;
      const Fallible<Done> claimed = deployment.call(name, request);
      if (claimed) continue;
      if (staged || claimed.error().code == Errc::kUnreachable) return std::unexpected(claimed.error());
      // A full disk must not block the start of a release that needs no owner file, or changes to other servers.
      deployment.frontend().print_findings({error_finding(Level::kWarning, "record_failed", "", claimed.error())});
    }
  }
  return {};
}

Fallible<void> edit_members(const Deployment& deployment, const ClusterFacts& facts, const HostNames& hosts,
                            const std::function<void(HostNames&)>& edit) {
  return deployment.for_each(hosts, [&](const HostSpec& host) -> Fallible<void> {
    const HostNames& known = facts.hosts.at(host.name).members;
    PrepareHost request{known};
    if (!known.empty()) request.roles.clear();  // a host without a list has yet to be prepared
    edit(request.members);
    if (request.members != known) KZ_RETURN_IF_ERROR(deployment.call(host.name, request));
    return {};
  });
}

Fallible<void> record_apply(const Deployment& deployment, ClusterFacts& facts) {
  return update_records(deployment, facts, [&](const HostSpec& host, const HostRecord&) {
    return record_after_apply(deployment.spec(), host, facts);
  });
}

Fallible<void> record_removal(const Deployment& deployment, const ClusterSpec& remaining, const RemovedHost& removed,
                              ClusterFacts& facts) {
  return update_records(deployment, facts, [&](const HostSpec& host, HostRecord record) {
    if (record.deploy_id.empty() || host_named(remaining, host.name) == nullptr) return record;
    // A file that is outdated or has other edits does not become the current revision.
    if (!record.revisions.empty() && record.revisions.back() == spec_fingerprint(deployment.spec())) {
      add_revision(record, remaining);
    }
    if (host_named(remaining, removed.name) == nullptr) std::erase(record.hosts_with_data, removed.name);
    // A host that keeps its other server and was uninstalled leaves nothing to remember.
    const bool remembered = !removed.address.empty() || host_named(remaining, removed.name) == nullptr;
    if (remembered) record.removed.push_back(removed);
    return record;
  });
}

}  // namespace kz::deploy
