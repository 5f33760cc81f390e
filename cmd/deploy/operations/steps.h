// Runs the detached steps that start and stop servers, and explains their failures.
//
// Every step passes through run_steps(), which first needs fresh evidence that the step is safe. A server that cannot
// be seen is not known to be down, so an unknown state fails that check.
#pragma once
#include <cstdint>
#include <map>
#include <string>

#include "cmd/deploy/model/host_requests.h"
#include "cmd/deploy/operations/deployment.h"
#include "cmd/deploy/operations/wait.h"

namespace kz::deploy {

// Waits until the server's last step has ended, for as long as it makes progress. Ignores Ctrl-C.
Fallible<StepStatus> await_step(const Deployment& deployment, const ServerName& server, int64_t stall_timeout_ms);

// The interruptions that the operator has accepted.
enum class Outage : uint8_t {
  kNone,
  kByDesign,  // of ZooKeeper, of partitions with too few replicas, and of brokers of which none responds
  kAny,
};

// Checks once whether the cluster can do without each of these running brokers, or without all of these running
// ZooKeeper servers. Fails with kUnavailable if no broker responds.
Fallible<Poll> check_stop(const Deployment& deployment, const HostNames& hosts, Role role, Outage accepted);
// Repeats check_stop() for up to `patience_ms`, and fails unless it has passed. Ignores Ctrl-C.
Fallible<void> require_safe_stop(const Deployment& deployment, const HostNames& hosts, Role role, Outage accepted,
                                 int64_t patience_ms);

// Checks the steps, which must have one role. Then runs them in parallel, and waits for all. If a server fails, the
// failure has its last output.
Fallible<void> run_steps(const Deployment& deployment, const std::map<std::string, BeginStep>& steps_by_host,
                         Outage accepted, int64_t stall_timeout_ms);

// Appends a server's last output to the message, and the advice of `kz doctor` about it to the remedy.
Failure with_server_output(Failure cause, const std::string& server, const std::string& output);
// The same with the output that the server's host has now.
Failure with_current_output(const Deployment& deployment, const ServerName& server, Failure cause);

// Returns a list such as "broker 1 on a, broker 2 on b".
std::string servers_text(const ClusterSpec& spec, const HostNames& hosts, Role role);

}  // namespace kz::deploy
