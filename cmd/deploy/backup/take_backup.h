// `kz deploy backup`: collects what replication cannot bring back.
#pragma once
#include <string>

#include "cmd/deploy/backup/backup_directory.h"
#include "cmd/deploy/operations/deployment.h"
#include "cmd/deploy/planning/metadata_snapshot.h"

namespace kz::deploy {

// Works on a running or a stopped cluster, and changes nothing. Hosts may be down, as long as ZooKeeper's latest data
// and the key of the CA are reachable.
Fallible<Backup> take_backup(Deployment& deployment, const std::string& lock_owner, int64_t stall_timeout_ms);

// Returns the latest data of the ZooKeeper servers. The hosts must be locked.
Fallible<MetadataSnapshot> read_current_metadata(const Deployment& deployment, const ClusterFacts& facts);

}  // namespace kz::deploy
