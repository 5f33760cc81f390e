// Carries out a Plan.
//
// All releases are staged on all hosts first. For each role, the servers that are down are then started together, and
// the running ones are restarted one at a time: ZooKeeper's observers, followers and leader, and the brokers with the
// controller last. A server stops only when all others have recovered and the cluster can do without it. A server that
// fails is put back on its earlier release, unless the cluster needs it by then, and the run ends there.
//
// The run keeps no state. After it was killed, a new plan contains exactly the changes that are left.
#pragma once
#include <cstdint>
#include <functional>
#include <vector>

#include "cmd/deploy/model/host_requests.h"
#include "cmd/deploy/operations/deployment.h"
#include "cmd/deploy/operations/steps.h"
#include "cmd/deploy/operations/wait.h"
#include "cmd/deploy/planning/plan.h"

namespace kz::deploy {

struct RunOptions {
  History history = History::kAdvance;
  // Also stop a server if that makes ZooKeeper, or a partition with too few replicas, unavailable.
  bool accept_outage = false;
  bool kill = false;                                  // stop with SIGKILL
  int64_t pause_ms = 0;                               // between two restarts
  int64_t stall_timeout_ms = kDefaultStallTimeoutMs;  // a wait fails after this long without progress
  bool accept_older_file = false;                     // see older_file_findings()
  bool accept_insecure = false;                       // see security_loss_findings()
  bool overwrite_edits = false;                       // also replace or delete files that were edited by hand
  bool accept_quorum_loss = false;                    // like accept_outage, but only for ZooKeeper
  bool confirmed = false;                             // the operator has already been asked
  bool restored = false;  // `restore` has named the partitions that start empty, and the operator has agreed
  std::vector<Role> role_order{Role::kZooKeeper, Role::kBroker};

  // The hooks are optional and run on the caller's thread. A failure ends the run.
  std::function<Fallible<void>()> after_staging{};   // all hosts are prepared, and no server has been touched
  std::function<Fallible<void>(Role)> after_role{};  // the servers of this role have recovered, even if none changed
  // Called with the latest facts before the steps of these servers begin. A failure ends the run.
  std::function<Fallible<void>(const ClusterFacts&, const std::vector<ServerName>&)> before_steps{};

  Outage accepted(Role role) const {
    return accept_outage || (accept_quorum_loss && role == Role::kZooKeeper) ? Outage::kByDesign : Outage::kNone;
  }
};

// Fails if the plan makes ZooKeeper or a partition unavailable by design, unless accept_outage is
// set, in which case it prints a warning. Call it before asking for confirmation.
Fallible<void> check_outages(Deployment& deployment, const ClusterFacts& facts, const Plan& plan,
                             const RunOptions& options);

// Adds the findings of check_overrides() for the brokers of the plan that have not reported their dynamic settings.
// They need ZooKeeper, so if it is not serving, run_plan() reports them after it has started it.
void add_stored_overrides(const Deployment& deployment, const ClusterFacts& facts, Plan& plan);

// Runs CheckSandbox for each server that the plan starts with a new release.
Fallible<Findings> sandbox_findings(const Deployment& deployment, const Plan& plan);

// Installs the binaries and stages the releases of the plan on all hosts. run_plan() begins with this.
Fallible<void> stage_plan(Deployment& deployment, const ClusterFacts& facts, const Plan& plan);

// Fails if the data of a server in the plan is missing.
// The hosts must be locked, and `facts` must be those of the plan. A target with an empty id stands for the server's
// current release. The failure of a server includes its last log lines. Even for an empty plan, this waits until the
// running servers have recovered.
Fallible<void> run_plan(Deployment& deployment, const ClusterFacts& facts, const Plan& plan, const RunOptions& options);

// Prints the plan and its findings, calls check_outages(), and asks for confirmation if the plan changes an installed
// server. A loss of security needs accept_insecure.
Fallible<void> confirm_plan(Deployment& deployment, const ClusterFacts& facts, const Plan& plan,
                            const RunOptions& options);

}  // namespace kz::deploy
