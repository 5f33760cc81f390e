// Tries a server's files from inside the sandbox of its systemd unit.
#pragma once
#include "cmd/deploy/agent/service.h"
#include "core/findings/finding.h"

namespace kz::deploy {

// See CheckSandbox.
Fallible<Findings> check_sandbox(const LocalServer& server, const Release& release);

}  // namespace kz::deploy
