// `kz deploy check`, `plan`, `apply` and `rollback`: the operations that compare the cluster with wanted releases.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include <optional>
#include "cmd/deploy/operations/run_plan.h"

namespace kz::deploy {

// Returns the changes that take the cluster to the spec. The facts must have `binaries`. Hosts without facts are
// left out.
Plan wanted_plan(const ClusterSpec& spec, const ClusterFacts& facts, bool overwrite_edits);

// Returns the findings of all checks, including a problem for each unreachable host. Changes nothing.
Fallible<Findings> check_cluster(Deployment& deployment);

// Returns what apply_cluster() would do. The findings include the checks that need no connections between the hosts.
// Changes nothing.
Fallible<Plan> plan_cluster(Deployment& deployment, bool overwrite_edits);

struct ApplyOptions {
  std::string lock_owner{};
  RunOptions run{};
  std::optional<std::string> only_host{};  // leaves the servers of the other hosts as they are, and verifies nothing
  std::string new_host{};                  // see older_file_findings()
};

struct ApplyResult {
  bool changed = false;
  bool installed = false;  // a broker is new
  std::string cluster_id{};
  std::vector<int32_t> empty_brokers{};  // new ones without replicas, in a cluster that has partitions
};

// Takes the cluster to the state of the spec, and verifies it. Asks before it changes an installed server. Leaves
// out the members that are unreachable, if that is safe. First uninstalls the hosts that has_returned() names.
Fallible<ApplyResult> apply_cluster(Deployment& deployment, const ApplyOptions& options);

// Returns the servers to the releases that they had before the last change. Returns false if there is none to undo.
Fallible<bool> roll_back_cluster(Deployment& deployment, const ApplyOptions& options);

}  // namespace kz::deploy
