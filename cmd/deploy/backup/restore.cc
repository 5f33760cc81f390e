#include "cmd/deploy/backup/restore.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <utility>
#include <vector>

#include "cmd/certificates/x509.h"
#include "cmd/deploy/backup/reconcile_logs.h"
#include "cmd/deploy/backup/take_backup.h"
#include "cmd/deploy/model/backup_requests.h"
#include "cmd/deploy/operations/apply.h"
#include "cmd/deploy/operations/certificates.h"
#include "cmd/deploy/operations/records.h"
#include "cmd/deploy/operations/survey.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

std::string partition_sample(const std::vector<std::string>& names) {
  constexpr size_t kNamedMax = 5;
  return fmt::format("{} ({}{})", count_text(std::ssize(names), "partition"),
                     fmt::join(names | std::views::take(kNamedMax), ", "), names.size() > kNamedMax ? ", ..." : "");
}

class Restore {
 public:
  Restore(Deployment& deployment, const Backup& backup, MetadataSnapshot snapshot, ClusterFacts facts)
      : deployment_(deployment), backup_(backup), snapshot_(std::move(snapshot)), facts_(std::move(facts)) {}

  Fallible<void> run(const RunOptions& options) && {
    KZ_RETURN_IF_ERROR(check_stopped());
    KZ_RETURN_IF_ERROR(check_hosts_for_restore());
    if (!options.accept_older_file) KZ_RETURN_IF_ERROR(check_file_is_current());
    KZ_RETURN_IF_ERROR(select_keys());
    KZ_RETURN_IF_ERROR(compare_logs());
    protect_records();
    KZ_RETURN_IF_ERROR(frontend_.confirm(
        "Return the configuration, users, ACLs and all other znodes to the state of the backup?", spec_.name));
    KZ_RETURN_IF_ERROR(claim_hosts(deployment_, facts_));
    KZ_RETURN_IF_ERROR(stage_snapshot());
    KZ_RETURN_IF_ERROR(check_interrupt(frontend_));
    KZ_RETURN_IF_ERROR(restore_secrets());
    const int64_t now_ms = frontend_.unix_ms();
    // In two rounds, so that no failure leaves the old data on one host and the new data on another.
    KZ_TRY(const auto moved, deployment_.call_all(zookeeper_hosts_, SetZooKeeperDataAside{now_ms}));
    KZ_RETURN_IF_ERROR(deployment_.call_all(zookeeper_hosts_, CommitSnapshot{}));
    KZ_RETURN_IF_ERROR(forget_other_hosts());
    const bool had_data = std::ranges::any_of(moved, [](const auto& entry) { return entry.second.changed; });
    frontend_.completed(fmt::format("Restored ZooKeeper's data on {}{}", fmt::join(zookeeper_hosts_, ", "),
                                    had_data ? "; the earlier data is in " + earlier_data_name(now_ms) : ""));
    return {};
  }

 private:
  Fallible<void> check_stopped() const {
    for (const auto& [name, host] : facts_.hosts) {
      for (const Role role : kRoles) {
        if (!host.server(role).running()) continue;
        return failure(fmt::format("the {} on {} is running", role_name(role), name),
                       "run `kz deploy stop` first. If an earlier restore has started it, `kz deploy apply` continues");
      }
    }
    return {};
  }

  // The logs show where the replicas of a removed broker have gone. Without any log, the ids in the file are wrong.
  Fallible<void> check_brokers(bool has_logs) const {
    std::set<BrokerId> missing;
    for (const auto& [tp, replicas] : snapshot_.replicas()) missing.insert(replicas.begin(), replicas.end());
    for (const HostSpec* host : hosts_with(spec_, Role::kBroker)) missing.erase(host->broker->id);
    if (missing.empty()) return {};
    const Finding finding =
        Finding::warning("restore_brokers_missing", "", {{"brokers", boost::json::value_from(missing)}});
    if (!has_logs) return failure(finding.message(), "give the hosts the broker ids of the backup's cluster.toml");
    frontend_.print_findings({finding});
    return {};
  }

  // The checks of `apply`, on the hosts as they will be.
  Fallible<void> check_hosts_for_restore() const {
    ClusterFacts restored = facts_;
    for (auto& [name, host] : restored.hosts) {
      for (DataDirFacts& dir : host.zookeeper.dirs) dir.has_data = true;
      host.zookeeper.current.reset();  // all members get the same data, so none is stale
    }
    KZ_TRY(const Findings findings, run_preflight(deployment_, restored));
    return reject_only_problems(frontend_, findings);
  }

  // The hosts keep a CA that has replaced the backup's.
  Fallible<void> select_keys() {
    if (spec_.secure != !backup_.authority_keys.empty()) {
      return failure(spec_.secure ? "the backup has no key of a CA" : "the backup is of a secure cluster",
                     fmt::format("set secure = {} in the file, as in the backup's cluster.toml", !spec_.secure));
    }
    KZ_TRY(const ClusterCertificates certificates, gather_certificates(deployment_));
    std::vector<Authority> with_key;
    for (const auto& [host, files] : certificates)
      with_key.insert(with_key.end(), files.signers.begin(), files.signers.end());
    const std::vector<std::string>& pinned = spec_.ca_fingerprints;
    for (const std::string& key : backup_.authority_keys) {
      const Authority authority = *pki::read_signer(key);
      if (!pinned.empty() && std::ranges::count(pinned, authority.sha256) == 0) continue;
      trusted_.push_back(authority);
      if (std::ranges::count(with_key, authority) == 0) missing_keys_.push_back(key);
    }
    if (!spec_.secure || !trusted_.empty() || !plan_certificates(spec_, certificates).trusted.empty()) return {};
    return failure("neither the backup nor a host has the CA in ca-sha256",
                   "use a later backup, or delete ca-sha256 from the file to return to the backup's CA");
  }

  Fallible<void> check_file_is_current() const {
    KZ_TRY(const Plan plan, plan_cluster(deployment_, false));
    return reject_only_problems(frontend_, older_file_findings(spec_, facts_, plan, Level::kProblem));
  }

  Fallible<void> compare_logs() {
    KZ_TRY(auto listed, deployment_.call_all(deployment_.reachable(Role::kBroker), ListPartitionLogs{}));
    std::map<BrokerId, ListPartitionLogs::Response> logs;
    for (auto& [host, directories] : listed) logs[deployment_.host(host).broker->id] = std::move(directories);
    const bool has_logs = std::ranges::any_of(logs, [](const auto& entry) { return !entry.second.empty(); });
    KZ_RETURN_IF_ERROR(check_brokers(has_logs));
    KZ_TRY(const LogDifferences differences, reconcile_logs(snapshot_, logs));
    if (!differences.lost.empty()) {
      warn("restore_logs_lost", {{"partitions", partition_sample(differences.lost)}});
    }
    if (!differences.partly_lost.empty()) {
      warn("restore_replicas_lost", {{"partitions", partition_sample(differences.partly_lost)}});
    }
    if (!differences.newer.empty()) {
      warn("restore_older", {{"partitions", partition_sample(differences.newer)}});
    }
    if (!differences.moved.empty()) {
      warn("restore_replicas_moved", {{"partitions", partition_sample(differences.moved)}});
    }
    has_records_ = differences.lost.size() < snapshot_.replicas().size();
    return {};
  }

  // An earlier, shorter retention would delete records within seconds of the start.
  void protect_records() {
    for (const HostSpec* host : hosts_with(spec_, Role::kBroker)) {
      // 0.4.0 left a dynamic setting behind when it changed a running broker, and that would hide the file's.
      snapshot_.drop_overrides(host->broker->id, broker_settings(*host));
    }
    if (!has_records_) return;
    prevent_unclean_election();
    const auto current = read_current_metadata(deployment_, facts_);
    const bool is_later = current && current->zxid() >= backup_.zxid;
    // Only a majority is certain to have the last change.
    const auto with_data = std::ranges::count_if(zookeeper_hosts_, [&](const std::string& host) {
      return std::ranges::any_of(facts_.hosts.at(host).zookeeper.dirs, &DataDirFacts::has_data);
    });
    if (!is_later || 2 * with_data <= std::ssize(zookeeper_hosts_)) {
      warn("restore_retention_lost");
    }
    if (!is_later) return;
    if (const auto kept = snapshot_.keep_retention_of(*current); !kept.empty()) {
      warn("restore_retention_kept", {{"topics", boost::json::value_from(kept)}});
    }
  }

  // The first broker to start would lead, whatever its log lacks.
  void prevent_unclean_election() {
    if (const auto changed = snapshot_.disable_unclean_election(); !changed.empty()) {
      warn("restore_unclean_disabled", {{"key", kUncleanElectionKey}, {"topics", boost::json::value_from(changed)}});
    }
    const auto enables = [&](const HostSpec* host) {
      return lower(setting_or(broker_settings(*host), kUncleanElectionKey)) == "true";
    };
    if (std::ranges::any_of(hosts_with(spec_, Role::kBroker), enables)) {
      warn("restore_unclean_enabled", {{"key", kUncleanElectionKey}});
    }
  }

  Settings broker_settings(const HostSpec& host) const {
    return release_settings(render_release(spec_, host, Role::kBroker, {}, false));
  }

  void warn(const char* code, boost::json::object arguments = {}) const {
    frontend_.print_findings({Finding::warning(code, "", std::move(arguments))});
  }

  // A full disk or a lost connection during this leaves every host's data as it was.
  Fallible<void> stage_snapshot() {
    frontend_.progress("copying the snapshot to the hosts");
    const std::string content = std::move(snapshot_).prepare_restore();
    return deployment_.for_each(zookeeper_hosts_, [&](const HostSpec& host) -> Fallible<void> {
      KZ_RETURN_IF_ERROR(deployment_.call(host.name, PrepareHost{facts_.hosts.at(host.name).members}));
      for (size_t offset = 0; offset < content.size(); offset += kSnapshotPartBytes) {
        KZ_RETURN_IF_ERROR(
            deployment_.call(host.name, WriteSnapshot{offset, content.substr(offset, kSnapshotPartBytes)}));
      }
      KZ_RETURN_IF_ERROR(deployment_.call(host.name, StageSnapshot{backup_.zxid}));
      return {};
    });
  }

  // The restored data is that of the file's hosts, of which a new one may have taken the ids of a lost one.
  Fallible<void> forget_other_hosts() const {
    return edit_members(deployment_, facts_, deployment_.reachable(), [this](HostNames& members) {
      std::erase_if(members, [this](const std::string& name) { return host_named(spec_, name) == nullptr; });
    });
  }

  Fallible<void> restore_secrets() {
    if (!spec_.secure) return {};
    if (spec_.ca_fingerprints.empty()) KZ_RETURN_IF_ERROR(deployment_.save_trust(trusted_));
    const std::string& keeper = spec_.hosts.front().name;
    for (const std::string& key : missing_keys_) KZ_RETURN_IF_ERROR(deployment_.call(keeper, ImportAuthorityKey{key}));
    if (!missing_keys_.empty()) frontend_.completed("Restored the key of the CA on " + keeper);
    // It matches the SCRAM credential in the snapshot.
    KZ_RETURN_IF_ERROR(deployment_.call_all(deployment_.reachable(), StoreAdminPassword{backup_.admin_password}));
    return {};
  }

  Deployment& deployment_;
  const ClusterSpec& spec_ = deployment_.spec();
  Frontend& frontend_ = deployment_.frontend();
  const HostNames zookeeper_hosts_ = deployment_.reachable(Role::kZooKeeper);
  const Backup& backup_;
  MetadataSnapshot snapshot_;
  ClusterFacts facts_;
  std::vector<Authority> trusted_;  // the CAs of the backup that the file accepts
  std::vector<std::string> missing_keys_;
  bool has_records_ = false;
};

}  // namespace

Fallible<void> restore_backup(Deployment& deployment, const Backup& backup, MetadataSnapshot snapshot,
                              const std::string& lock_owner, const RunOptions& options) {
  KZ_RETURN_IF_ERROR(deployment.lock(lock_owner));
  KZ_RETURN_IF_ERROR(deployment.require_all_hosts());
  KZ_TRY(ClusterFacts facts, lock_and_gather_facts(deployment, lock_owner, options.stall_timeout_ms));
  KZ_RETURN_IF_ERROR(select_binaries(deployment, facts));
  return Restore(deployment, backup, std::move(snapshot), std::move(facts)).run(options);
}

}  // namespace kz::deploy
