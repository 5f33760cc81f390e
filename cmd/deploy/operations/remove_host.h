// `kz deploy remove`: takes a host, or one of its servers, out of the cluster.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "cmd/deploy/operations/run_plan.h"

namespace kz::deploy {

struct RemoveOptions {
  std::string lock_owner{};
  std::string host{};                 // must be in the spec; may be unreachable if its servers are down
  std::optional<Role> role{};         // nullopt: all of its servers
  std::optional<int64_t> throttle{};  // see BeginDrain
  int32_t disk_percent_max = 100;     // see PlanDrain
  RunOptions run{};
  // `replace` has shown the other changes of the file, and the restarts of the removal carry them out.
  bool applies_file = false;
};

// Fails if a host other than `leaving` is unreachable.
Fallible<void> require_other_hosts(const Deployment& deployment, const std::string& leaving);

// Reports what would make the removal hit another server than the installed one, or delete an edited unit.
Findings leaving_host_findings(const ClusterSpec& spec, const ClusterFacts& facts, const RemoveOptions& options);

// Locks the hosts. Leaves the leaving host out if nothing runs on it and a disk of it is dead, so that it is removed
// like a host that is down instead of having to be repaired first.
Fallible<void> lock_for_removal(Deployment& deployment, const std::string& leaving, const std::string& lock_owner);

// Moves the broker's replicas to the others and stops it. Then takes the ZooKeeper server out of the ensemble and out
// of the brokers' zookeeper.connect. Uninstalls the servers and keeps their data. The caller then edits the file; until
// it has, calling this again finishes or repeats the removal. Fails if the file has other pending changes. The other
// servers keep their binaries, and those that are stopped stay as they are.
Fallible<void> remove_host(Deployment& deployment, const RemoveOptions& options);

}  // namespace kz::deploy
