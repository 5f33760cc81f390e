// The health check of a container.
#pragma once
#include "cmd/container/mapping/plan.h"

namespace kz::cmd::container {

// The keys of kHealthFile.
inline constexpr const char* kBrokerProbe = "broker";                  // the URL of /ready
inline constexpr const char* kZooKeeperProbe = "zookeeper";            // host:port
inline constexpr const char* kSecureZooKeeperProbe = "zookeeper.tls";  // host:port
inline constexpr const char* kConsoleProbe = "console";                // host:port

enum class HealthLevel : uint8_t {
  kLive,   // the server responds, even without a quorum; a restart would not help it
  kReady,  // it serves clients
};

// Checks the servers that `launch` started, and prints a line for each. If it started none, checks the default port of
// the role. Returns 0 if all pass, and otherwise 1.
int check_health(Role role, HealthLevel level);

// Whether a server runs in this container, or a known command is about to start one.
bool is_server_container();

}  // namespace kz::cmd::container
