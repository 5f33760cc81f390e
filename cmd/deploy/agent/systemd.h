// Controls system units through systemctl and journalctl.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "cmd/deploy/agent/service.h"

namespace kz::deploy {

// Whether systemd is the service manager of this host.
bool systemd_is_running();

// Runs `systemctl ARGUMENTS`, and returns its output.
Fallible<std::string> systemctl(std::vector<std::string> arguments);

// The file of the unit that kz installs for a server.
std::string unit_path(const LocalServer& server);
// Fails if a unit with the server's name runs another installation. The names of two clusters on a machine may be
// equal.
Fallible<void> check_unit_is_own(const LocalServer& server);
// The service of a release with a unit.
std::unique_ptr<Service> make_systemd_service(const LocalServer& server, const Release& release);

}  // namespace kz::deploy
