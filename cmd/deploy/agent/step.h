// A step stops, switches and starts one server. It runs in a process of its own, which outlives the agent.
//
// ROLE/step.json holds the last step's request, its process and its status.
#pragma once
#include <chrono>
#include <string>

#include "cmd/deploy/agent/service.h"

namespace kz::deploy {

// See BeginStep. Returns when the step's process is running. A request with `kill` replaces a step that is still
// running.
Fallible<void> begin_step(const LocalServer& server, const BeginStep& request);
// See AwaitStep. A server that has had no step reports a successful one.
StepStatus await_step(const LocalServer& server, std::chrono::milliseconds timeout);
bool is_step_running(const LocalServer& server);

// The main function of the step's process. `path` is that of step.json.
int run_step(const std::string& path);

}  // namespace kz::deploy
