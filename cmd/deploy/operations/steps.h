// Runs the detached steps that start and stop servers, and explains their failures.
#pragma once
#include <cstdint>
#include <map>
#include <string>

#include "cmd/deploy/model/host_requests.h"
#include "cmd/deploy/operations/deployment.h"

namespace kz::deploy {

// Waits until the server's last step has ended, for as long as it makes progress. Ignores Ctrl-C.
Fallible<StepStatus> await_step(const Deployment& deployment, const ServerName& server, int64_t stall_timeout_ms);

// Runs the steps of several hosts in parallel, and waits for all. If a server fails, the failure has its last output.
Fallible<void> run_steps(const Deployment& deployment, const std::map<std::string, BeginStep>& steps_by_host,
                         int64_t stall_timeout_ms);

// Appends a server's last output to the message, and the advice of `kz doctor` about it to the remedy.
Failure with_server_output(Failure cause, const std::string& server, const std::string& output);
// The same with the output that the server's host has now.
Failure with_current_output(const Deployment& deployment, const ServerName& server, Failure cause);

// Returns a list such as "broker 1 on a, broker 2 on b".
std::string servers_text(const ClusterSpec& spec, const HostNames& hosts, Role role);

}  // namespace kz::deploy
