// `kz deploy status`: the state of each server, and how it differs from the spec.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cmd/deploy/operations/deployment.h"

namespace kz::deploy {

struct ServerStatus {
  ServerName server{};
  int32_t id = 0;
  // "running", "not serving" (no quorum, or not registered), "changing" (a step is in progress), "stopped",
  // "data missing", "not installed", "unreachable" or "foreign" (the host belongs to another cluster)
  std::string state{};
  std::optional<int32_t> pid{};
  std::optional<std::string> version{};  // such as "kz 1.0.0 (5f3a9c01)"
  std::optional<std::string> mode{};     // ZooKeeper's mode, or "controller"
  std::optional<std::string> drift{};    // what `apply` would do: "none", "install", "start" or "restart"
};

struct DeploymentStatus {
  std::vector<ServerStatus> servers{};
  std::optional<KafkaState> kafka{};
  std::optional<int64_t> certificate_days_left{};  // of the host certificate that expires first; negative if it has
  std::string lock_owner{};                        // empty unless another operator is changing the cluster
  std::string unfinished{};  // the verb that would finish an interrupted run: "apply", "restart", "rollback" or empty
  Findings findings{};       // unreachable hosts, and what would prevent `apply`

  bool healthy() const;  // all servers are running, no partition is offline, and no finding is a problem
};

// Changes nothing, needs no lock, and works while hosts are unreachable.
Fallible<DeploymentStatus> query_status(Deployment& deployment);

}  // namespace kz::deploy
