// Fits the topics of a backup to the logs on the brokers' disks, which may be newer. It does no I/O.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "cmd/deploy/model/backup_requests.h"
#include "cmd/deploy/planning/metadata_snapshot.h"

namespace kz::deploy {

// Each list has partition names.
struct LogDifferences {
  std::vector<std::string> lost{};         // no broker has a log
  std::vector<std::string> partly_lost{};  // some replicas have none
  std::vector<std::string> newer{};        // created, or created again, after the backup
  std::vector<std::string> moved{};        // the replicas are now the brokers that have a log
};

// Changes the snapshot so that every log is a replica of its partition, and none is deleted. A topic that the backup
// lacks keeps its records without limit. Fails if the logs of a topic have different ids.
Fallible<LogDifferences> reconcile_logs(MetadataSnapshot& snapshot,
                                        const std::map<BrokerId, ListPartitionLogs::Response>& logs);

}  // namespace kz::deploy
