// Runs a ZooKeeper server in this process until it receives a stop signal. The exit status is 143 after SIGTERM, 2 for
// an invalid configuration, 3 for an unusable data directory, and 1 for other errors.
// Source: QuorumPeerMain, ZooKeeperServerMain @ 3.8.0.
#pragma once
#include <expected>
#include <string>
#include <vector>

#include "cmd/environment/system_properties.h"
#include "cmd/process/daemon.h"
#include "cmd/process/logging.h"
#include "core/zk/config/config.h"
#include "core/zk/config/jvm_flags.h"

namespace kz::cmd {

inline constexpr int kExitBadConfig = 2;

struct ZkConfigFailure {
  std::string message;  // for the operator: one line per problem
  int exit_status = kExitBadConfig;
  bool unsupported = false;  // see zk::ConfigError
  bool bad_myid = false;     // the myid file is missing or does not match a server line
};
// Reads and parses a configuration file and its dynamic configuration file. For an ensemble, also checks the myid file.
// `properties` comes from load_system_properties().
std::expected<zk::ZooConfig, ZkConfigFailure> load_zoo_config(const std::string& file,
                                                              const zk::SystemProperties& properties);

// Returns the probable mistakes in a loaded configuration, also those that depend on this machine, and adds them to the
// notices that the server logs. None prevents the start. A launcher prints them, because its user does not see the log.
std::vector<std::string> note_zoo_mistakes(const std::string& file, zk::ZooConfig& config);

// In the launcher, after wait_for_start(): prints those mistakes, and the names of other servers that do not resolve.
void print_zoo_mistakes(const std::vector<std::string>& mistakes, const Daemon& daemon);

// Returns an error line for dataDir and for dataLogDir if its value includes a trailing comment and no such directory
// exists. The server would otherwise create a directory with the comment in its name. `text` is the content of `file`.
std::string commented_directories(const std::string& file, std::string_view text);

// Serves until a stop signal arrives and returns the exit status. Reports startup progress to `daemon`, which is null
// in the foreground. `launcher` and `variable` give the JVM options, which may name the JMX exporter.
int run_zookeeper(const std::string& config_file, zk::ZooConfig config, Launcher launcher, VariableLookup variable,
                  ServerLog log, Daemon* daemon = nullptr);

// In the launcher: waits up to 30 seconds for the server to load its data and start serving. Waits only one second for
// a quorum, because the other servers may be started later. (zkServer.sh just sleeps for a second and checks that the
// process exists.)
Daemon::State wait_for_start(Daemon& daemon);

}  // namespace kz::cmd
