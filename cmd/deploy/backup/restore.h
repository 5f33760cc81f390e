// `kz deploy restore`: puts a backup on the hosts of a stopped cluster, or on new hosts.
#pragma once
#include <string>

#include "cmd/deploy/backup/backup_directory.h"
#include "cmd/deploy/operations/run_plan.h"
#include "cmd/deploy/planning/metadata_snapshot.h"

namespace kz::deploy {

// Checks, asks, and then restores ZooKeeper's data and the secrets. It deletes nothing and starts no server, so it can
// be repeated; `apply` does the rest. The spec must have the snapshot's cluster id.
Fallible<void> restore_backup(Deployment& deployment, const Backup& backup, MetadataSnapshot snapshot,
                              const std::string& lock_owner, const RunOptions& options);

}  // namespace kz::deploy
