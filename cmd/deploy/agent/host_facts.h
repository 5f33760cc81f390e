// The handler of GatherFacts. It changes nothing on the host.
#pragma once
#include "cmd/deploy/agent/handlers.h"
#include "cmd/deploy/model/host_requests.h"

namespace kz::deploy {

Fallible<HostFacts> gather_host_facts(const AgentSession& session, const GatherFacts& request);

}  // namespace kz::deploy
