// Runs a server as a daemon with a pid file, on hosts without systemd or without root.
#pragma once
#include <cstdint>
#include <memory>
#include <string>

#include "cmd/deploy/agent/service.h"
#include "cmd/deploy/system/subprocess.h"

namespace kz::deploy {

// The service of a release without a unit. Nothing starts it at boot or after a crash.
std::unique_ptr<Service> make_daemon_service(const LocalServer& server, const Release& release);

// Returns the whole environment of a daemon: a few basic variables of this process such as PATH. Others,
// such as the operator's KAFKA_* variables, would override the configuration.
Environment daemon_environment(const Account& account);

}  // namespace kz::deploy
