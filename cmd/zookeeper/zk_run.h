// Runs a ZooKeeper server in this process until it receives a stop signal. The exit status is 143 after SIGTERM, 2 for
// an invalid configuration, 3 for an unusable data directory, and 1 for other errors.
// Source: QuorumPeerMain, ZooKeeperServerMain @ 3.8.0.
#pragma once
#include <string>
#include <vector>

#include "cmd/environment/system_properties.h"
#include "cmd/process/daemon.h"
#include "cmd/process/logging.h"
#include "cmd/server_setup/zoo_config_file.h"

namespace kz::cmd {

// In the launcher, after wait_for_start(): prints the result of note_zoo_mistakes(), and the names of other servers
// that do not resolve.
void print_zoo_mistakes(const std::vector<std::string>& mistakes, const Daemon& daemon);

// Serves until a stop signal arrives and returns the exit status. Reports startup progress to `daemon`, which is null
// in the foreground. `launcher` and `variable` give the JVM options, which may name the JMX exporter.
int run_zookeeper(const std::string& config_file, zk::ZooConfig config, Launcher launcher, VariableLookup variable,
                  ServerLog log, Daemon* daemon = nullptr);

// In the launcher: waits up to 30 seconds for the server to load its data and start serving. Waits only one second for
// a quorum, because the other servers may be started later. (zkServer.sh just sleeps for a second and checks that the
// process exists.)
Daemon::State wait_for_start(Daemon& daemon);

}  // namespace kz::cmd
