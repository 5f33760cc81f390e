// Finds Apache's servers among the processes of this host, and reads how they were started.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "cmd/deploy/model/apache_requests.h"
#include "cmd/deploy/planning/apache_command.h"
#include "cmd/deploy/system/subprocess.h"
#include "core/zk/config/jvm_flags.h"

namespace kz::deploy {

struct ApacheProcess {
  ProcessIdentity identity{};
  uid_t uid = 0;
  ApacheCommand command{};
  std::string directory{};  // the working directory; empty if this user may not read it
};

// Omits the processes of containers.
std::vector<ApacheProcess> list_apache_processes();
// Returns the process that runs with the install's configuration file, as the install's user or as root.
std::optional<ApacheProcess> find_apache_process(Role role, const ApacheInstall& install);

// Fails if the process or its configuration cannot be read. ApacheInstall::unit stays empty.
Fallible<ApacheServer> inspect_apache_process(const ApacheProcess& process);
// Returns the systemd unit that runs this process and nothing else, or an empty string. Fails if another supervisor
// would restart the process.
Fallible<std::string> unit_of_apache_process(const ApacheProcess& process);

// Returns a hash of what decides the server's options: its start scripts, and the command and variables of its unit.
std::string launch_sources_id(Role role, const ApacheInstall& install);

// Works out from its scripts, its unit and its jars how a stopped server would start. Returns nullopt unless that is
// certain.
std::optional<ApacheLaunch> launch_of_stopped_server(Role role, const ApacheInstall& install);

// Returns the content of ServerFacts::apache_config, or nullopt if the server's user cannot read the file.
std::optional<std::string> read_apache_config(const ApacheInstall& install);

// Returns the script in `home` that starts a server, or an empty string.
std::string apache_start_script(Role role, const std::string& home);

// Fails if kz deploy could not start Apache's server as it was started before.
Fallible<void> check_apache_can_start(Role role, const ApacheInstall& install);

// The system properties of a kz server with these variables and this working directory. It reads files, so call it
// with the permissions of the server's user.
Fallible<zk::SystemProperties> server_system_properties(const Variables& variables, const std::string& directory);

}  // namespace kz::deploy
