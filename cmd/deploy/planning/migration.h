// The checks before kz replaces Apache's servers. They complement the dry run of `kz doctor` on each host, which finds
// what keeps kz from starting. Pure functions.
#pragma once
#include <string>
#include <vector>

#include "cmd/deploy/planning/plan.h"

namespace kz::deploy {

// Checks the servers that run Apache and have a target. A problem is something that kz cannot honor, and a warning is
// something that is lost. Equal findings of several servers are merged.
cmd::Findings check_migration(const ClusterSpec& spec, const ClusterFacts& facts, const Targets& targets);

// Reports the brokers that run but have not responded, because their dynamic settings are then unchecked.
cmd::Findings check_brokers_respond(const ClusterSpec& spec, const ClusterFacts& facts);

// Selects from the names in ZooKeeper's version-2 directories those that a backup needs: the two newest snapshots, the
// logs that they need, and all files of other kinds. The snapshots come first, because the logs of a running server
// must be copied after them.
std::vector<std::string> zookeeper_backup_files(const std::vector<std::string>& names);

// Returns the directives in `apache_unit` that kz would drop: those that neither are on the list of what kz deploy
// carries over or replaces, nor are in `kz_unit`, nor have their key in `drop_ins`, the operator's additions to that
// unit. `apache_unit` is the output of `systemctl cat`.
std::vector<std::string> dropped_directives(const HostSpec& host, const ApacheInstall& install,
                                            std::string_view apache_unit, std::string_view kz_unit,
                                            std::string_view drop_ins);

}  // namespace kz::deploy
