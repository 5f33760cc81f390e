// kz replica-verification: whether all replicas of partitions hold the same records. Source of behaviour:
// ReplicaVerificationTool.scala @ 3.4.0.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "cmd/cli/command.h"
#include "core/base/ids.h"
#include "core/base/topic_partition.h"
#include "core/bytes/slab.h"

namespace kz::cmd {

extern const Command kReplicaVerificationCommand;

// What one replica has from an offset on.
struct FetchedReplica {
  Offset high_watermark = -1;
  Slice records;
};
struct ReplicaComparison {
  std::vector<std::string> problems;  // without the time
  bool shifted = false;               // batches do not begin where they should: there is no going on
  Offset next = 0;                    // up to here all have the same
  int64_t lag = 0;                    // from there to the highest high watermark
};
ReplicaComparison compare_replicas(const TopicPartition& tp, Offset from,
                                   const std::map<BrokerId, FetchedReplica>& replicas);

}  // namespace kz::cmd
