// Tries a server's files from inside the sandbox of its systemd unit.
#pragma once
#include "cmd/checks/finding.h"
#include "cmd/deploy/agent/service.h"

namespace kz::deploy {

// See CheckSandbox.
Fallible<cmd::Findings> check_sandbox(const LocalServer& server, const Release& release);

}  // namespace kz::deploy
