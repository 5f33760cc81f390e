// Running a ZooKeeper server in this process until a signal comes: what QuorumPeerMain does.
// Source: QuorumPeerMain, ZooKeeperServerMain @ 3.8.0 (exit statuses: 143 after SIGTERM, 2 configuration, 3 data
// directory, 1 otherwise).
#pragma once
#include <expected>
#include <string>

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
};
// Reads and parses a configuration and its dynamic file. properties: see cmd/environment/system_properties.h. An
// ensemble needs its myid file.
std::expected<zk::ZooConfig, ZkConfigFailure> load_zoo_config(const std::string& file,
                                                              const zk::SystemProperties& properties);

// One line for each of dataDir and dataLogDir that has a comment after its value and does not exist; a server would
// create it. Empty if there is none. text: the content of `file`.
std::string commented_directories(const std::string& file, std::string_view text);

// Serves until a signal, returns the exit status. daemon: who is told that it serves; nobody in the foreground.
int run_zookeeper(const std::string& config_file, zk::ZooConfig config, ServerLog log, Daemon* daemon = nullptr);

// For who started it. The script sleeps a second and then looks whether the process is there. Ours waits until the
// server serves, however long it reads its data, but for the other servers that second alone: they may be started
// later.
Daemon::State wait_for_start(Daemon& daemon);

}  // namespace kz::cmd
