// Collects the facts of a deployment and checks them. Changes nothing on the hosts.
#pragma once
#include <cstdint>
#include <string>

#include "cmd/deploy/operations/deployment.h"
#include "cmd/deploy/operations/wait.h"

namespace kz::deploy {

// Returns the facts of the connected hosts and of the running servers. `binaries` and `connections` stay empty.
Fallible<ClusterFacts> gather_facts(Deployment& deployment);

// Reads the state of one server again, after a step.
Fallible<void> refresh_server(const Deployment& deployment, const ServerName& server, ClusterFacts& facts);
// Returns null if the host is unreachable.
const ServerFacts* server_facts(const ClusterFacts& facts, const ServerName& server);
// The hosts whose server of this role is running, in the order of the spec.
HostNames running_hosts(const ClusterSpec& spec, const ClusterFacts& facts, Role role);

// Fills in ClusterFacts::binaries.
Fallible<void> select_binaries(const Deployment& deployment, ClusterFacts& facts);

// Tries the connections between all hosts, fills in ClusterFacts::connections, and returns the findings of all checks
// of planning/preflight.h.
Fallible<Findings> run_preflight(Deployment& deployment, ClusterFacts& facts);

bool has_problem(const Findings& findings);
// Prints the findings. Fails if one of them is a problem.
Fallible<void> reject_problems(Frontend& frontend, const Findings& findings);
// The same, but prints nothing unless there is a problem.
Fallible<void> reject_only_problems(Frontend& frontend, const Findings& findings);

// The start of every operation that changes servers. Locks the connected hosts, and waits for the steps that a killed
// run has left running, which an operation that kills the servers need not do. Fails if they belong to another cluster.
Fallible<ClusterFacts> lock_and_gather_facts(Deployment& deployment, const std::string& lock_owner,
                                             int64_t stall_timeout_ms = kDefaultStallTimeoutMs,
                                             bool await_steps = true);

}  // namespace kz::deploy
