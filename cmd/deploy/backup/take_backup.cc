#include "cmd/deploy/backup/take_backup.h"

#include <fmt/format.h>

#include <algorithm>

#include "cmd/certificates/x509.h"
#include "cmd/deploy/model/backup_requests.h"
#include "cmd/deploy/operations/certificates.h"
#include "cmd/deploy/operations/survey.h"
#include "cmd/deploy/planning/metadata_snapshot.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"
#include "core/text/byte_size.h"

namespace kz::deploy {
namespace {

// A leader has every committed change. Without one, only the latest of all servers is certain to.
Fallible<HostNames> snapshot_sources(const Deployment& deployment, const ClusterFacts& facts) {
  for (const auto& [host, state] : facts.zookeeper) {
    if (state.mode == "leader" || state.mode == "standalone") return HostNames{host};
  }
  HostNames hosts = deployment.reachable(Role::kZooKeeper);
  if (hosts.size() < hosts_with(deployment.spec(), Role::kZooKeeper).size()) {
    deployment.frontend().print_findings({Finding::warning("backup_without_leader", "ZooKeeper")});
  }
  std::erase_if(hosts, [&facts](const std::string& host) {
    return std::ranges::none_of(facts.hosts.at(host).zookeeper.dirs, &DataDirFacts::has_data);
  });
  if (!hosts.empty()) return hosts;
  KZ_RETURN_IF_ERROR(deployment.require_all_hosts());
  return failure("no ZooKeeper server has any data", "check zookeeper-dir, and that the disks are mounted");
}

Fallible<MetadataSnapshot> add_snapshot(const Deployment& deployment, const ClusterFacts& facts, Backup& backup) {
  KZ_TRY(const HostNames sources, snapshot_sources(deployment, facts));
  deployment.frontend().progress("taking a snapshot of ZooKeeper");
  KZ_TRY(const auto taken, deployment.call_all(sources, TakeSnapshot{}));
  const auto& [host, summary] =
      *std::ranges::max_element(taken, {}, [](const auto& entry) { return entry.second.zxid; });
  backup.zxid = summary.zxid;
  while (std::ssize(backup.snapshot) < summary.size_bytes) {
    KZ_RETURN_IF_ERROR(check_interrupt(deployment.frontend()));
    KZ_TRY(const std::string part, deployment.call(host, ReadSnapshot{backup.snapshot.size()}));
    backup.snapshot += part;
  }
  const ClusterSpec& spec = deployment.spec();
  KZ_TRY(auto snapshot,
         with_context(MetadataSnapshot::parse(backup.snapshot, backup.zxid, spec.zookeeper_chroot), host));
  if (!spec.cluster_id.empty() && snapshot.cluster_id() != spec.cluster_id) {
    return failure(fmt::format("{}: ZooKeeper has the data of the cluster {}, but the file has cluster-id = \"{}\"",
                               host, snapshot.cluster_id(), spec.cluster_id),
                   "check that the file names the right hosts");
  }
  deployment.frontend().completed(fmt::format("Read ZooKeeper's data from {}: {}, {}", host,
                                              count_text(std::ssize(snapshot.replicas()), "partition"),
                                              format_byte_size(summary.size_bytes)));
  return snapshot;
}

Fallible<void> add_secrets(Deployment& deployment, Backup& backup) {
  KZ_TRY(const ClusterCertificates certificates, gather_certificates(deployment));
  const CertificatePlan plan = plan_certificates(deployment.spec(), certificates);
  KZ_TRY(const auto exported, deployment.call_all(deployment.reachable(), ExportAuthorityKeys{}));
  std::vector<std::string> keys;
  for (const auto& [host, own] : exported) keys.insert(keys.end(), own.begin(), own.end());
  for (const Authority& authority : plan.trusted) {
    const auto key = std::ranges::find(keys, std::optional(authority), pki::read_signer);
    if (key != keys.end()) backup.authority_keys.push_back(*key);
  }
  if (backup.authority_keys.empty()) {
    KZ_RETURN_IF_ERROR(deployment.require_all_hosts());
    return failure("no host has the key of the CA in ca-sha256",
                   "use the latest cluster.toml; if the key is lost, run `kz deploy certs rotate-ca`");
  }
  KZ_TRY(backup.admin_password, read_admin_password(deployment));
  return {};
}

}  // namespace

Fallible<MetadataSnapshot> read_current_metadata(const Deployment& deployment, const ClusterFacts& facts) {
  Backup unused;
  return add_snapshot(deployment, facts, unused);
}

Fallible<Backup> take_backup(Deployment& deployment, const std::string& lock_owner, int64_t stall_timeout_ms) {
  KZ_TRY(const ClusterFacts facts, lock_and_gather_facts(deployment, lock_owner, stall_timeout_ms));
  Backup backup;
  KZ_RETURN_IF_ERROR(add_snapshot(deployment, facts, backup));
  if (deployment.spec().secure) KZ_RETURN_IF_ERROR(add_secrets(deployment, backup));
  return backup;
}

}  // namespace kz::deploy
