// Controls system units through systemctl and journalctl.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "cmd/deploy/agent/service.h"

namespace kz::deploy {

// Whether systemd is the service manager of this host.
bool systemd_is_running();

// Runs `systemctl ARGUMENTS`, and returns its output.
Fallible<std::string> systemctl(std::vector<std::string> arguments);

// A unit that does not exist is stopped. `pid` is the unit's main process, and `detail` its status text or its result.
Fallible<ServiceState> unit_state(const std::string& unit);
// These two queue the job and return. With `kill`, the main process receives SIGKILL.
Fallible<void> start_unit(const std::string& unit);
Fallible<void> stop_unit(const std::string& unit, bool kill);
// See ReadLog.
Fallible<LogChunk> read_journal(const std::string& unit, int32_t line_count, const std::string& cursor);

// The file of the unit that kz installs for a server.
std::string unit_path(const LocalServer& server);
// The service of a release with a unit.
std::unique_ptr<Service> make_systemd_service(const LocalServer& server, const Release& release);

}  // namespace kz::deploy
