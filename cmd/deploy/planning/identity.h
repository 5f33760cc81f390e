// Compares cluster.toml with the records of the hosts: whose they are, which file they have seen, and where their data
// was. Pure functions.
#pragma once
#include <string>
#include <vector>

#include "cmd/deploy/model/facts.h"
#include "cmd/deploy/planning/plan.h"
#include "core/base/failure.h"
#include "core/findings/finding.h"

namespace kz::deploy {

// Fails with kForeign if the record belongs to another cluster or to another host of it.
Fallible<void> check_identity(const ClusterSpec& spec, const HostSpec& host, const HostRecord& record);

// Fails with kForeign if one of the directory's owner files names another cluster. `owners` has their deploy-ids, by
// the name of the cluster.
Fallible<void> check_data_owner(const ClusterSpec& spec, const std::string& dir, const Settings& owners);

// Fails if servers are installed on a host that has no record. They may be those of another cluster that was deployed
// before hosts had records.
Fallible<void> require_claimed(const std::string& host, const HostFacts& facts);

// A hash of what the spec says about the servers. It ignores the keys that kz writes, and those that may differ between
// operators.
std::string spec_fingerprint(ClusterSpec spec);

// Makes the spec the latest revision of the record, which keeps a limited number of them.
void add_revision(HostRecord& record, const ClusterSpec& spec);

// Returns the host's record after the spec has been applied completely.
HostRecord record_after_apply(const ClusterSpec& spec, const HostSpec& host, const ClusterFacts& facts);

// The entries of all hosts' records, without repetitions.
std::vector<RemovedHost> removed_hosts(const ClusterFacts& facts);

// Whether the host was removed from the cluster, and still has the servers or the record from before that.
bool has_returned(const std::string& host, const ClusterFacts& facts);
// The problem to report for such a host.
Finding returned_host_finding(const std::string& host);

// Reports that a later file has been applied, and the removed hosts that the plan would bring back. The operator has
// asked for `new_host` by name, so only its ids are checked.
Findings older_file_findings(const ClusterSpec& spec, const ClusterFacts& facts, const Plan& plan, Level level,
                             const std::string& new_host = {});

// Reports the changes that turn authentication, authorization or encryption off.
Findings security_loss_findings(const ClusterSpec& spec, const ClusterFacts& facts, const Plan& plan, Level level);

// The directories in which the server has run and which are empty now.
std::vector<std::string> missing_data_dirs(const HostSpec& host, Role role, const HostFacts& facts);
// Reports them, unless HostFacts::new_disk is set.
Findings missing_data_findings(const HostSpec& host, Role role, const HostFacts& facts);
// Whether data is missing, and a broker with this release leaves those directories offline and serves from others.
bool serves_without_missing_data(const HostSpec& host, const std::optional<Release>& release, const HostFacts& facts);

// The directories of the release that lack the owner file and may get one. One whose data is missing may not, unless
// HostFacts::new_disk is set.
std::vector<std::string> unclaimed_data_dirs(const HostSpec& host, const Release& release, const HostFacts& facts);

// The data directories in the release's configuration.
std::vector<std::string> release_data_dirs(const Release& release);

}  // namespace kz::deploy
