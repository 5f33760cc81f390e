// Runs one of Apache's servers through its own systemd unit or start script. None of Apache's files is changed.
//
// Before it stops the server, the service saves the ApacheLaunch in ROLE/apache.json. While the
// service is disabled, a drop-in file keeps Apache's unit from starting. Masking would not work for a unit in
// /etc/systemd/system, and would break the units that require it.
#pragma once
#include <memory>
#include <optional>

#include "cmd/deploy/agent/service.h"
#include "cmd/deploy/model/apache_requests.h"

namespace kz::deploy {

std::unique_ptr<Service> make_apache_service(const LocalServer& server, const ApacheInstall& install);

// Returns `config` and `launch` of an adopted server. The launch is that of the running process, or else the saved one,
// or else launch_of_stopped_server(), or else empty. The configuration is empty if the file cannot be read.
ApacheServer describe_apache_server(const HostSpec& host, Role role, const ApacheInstall& install);
// Keeps the launch on the host for describe_apache_server().
Fallible<void> save_apache_server(const HostSpec& host, const ApacheServer& server);
// Whether the server is stopped, and its scripts or its unit have changed since its launch was saved.
bool is_saved_launch_outdated(const HostSpec& host, Role role, const ApacheInstall& install);

}  // namespace kz::deploy
