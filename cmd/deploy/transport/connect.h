// Starts the agent of a host, through the user's ssh or as a local child process.
#pragma once
#include <memory>
#include <string>

#include "cmd/deploy/model/agent.h"
#include "cmd/deploy/model/facts.h"

namespace kz::deploy {

// Copies the agent to the host unless it is cached there, starts it and sends OpenSession. Blocks. Thread-safe.
// Destroying the result ends the agent. Ctrl-C on the operator's terminal does not end it.
Fallible<std::unique_ptr<Agent>> connect_agent(const ClusterSpec& cluster, const HostSpec& host);

// Returns the binary that the spec selects for a processor (`uname -m`). Fails if the file is not a kz binary for that
// processor. Thread-safe; reads each file once.
Fallible<Binary> select_binary(const ClusterSpec& cluster, const std::string& processor);

}  // namespace kz::deploy
