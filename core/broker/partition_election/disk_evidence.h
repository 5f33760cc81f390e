// What shows that a starting broker has lost a log. ZooKeeper alone cannot tell a lost log from one that was never
// created, because a broker is in the ISR of a new partition before it has heard of that partition.
//
// Each log directory has a random id. The znode zkpath::log_dir_ids() lists those that the broker had at its last
// start, separated by commas. Prior art: the directory ids of KIP-858.
#pragma once
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/topic_partition.h"

namespace kz::broker {

struct DiskEvidence {
  std::vector<std::string> directory_ids{};  // one for each online directory; empty if it could not be stored
  bool has_offline_directory = false;
  bool has_new_directory = false;           // one without meta.properties
  std::set<TopicPartition> checkpointed{};  // a checkpoint lists records for these, but their logs are not there
};

// Whether a log directory that the broker had is gone. `stored` is the data of the znode, or nullopt if there is none,
// as after a migration from Apache Kafka. While a directory is offline, no answer is possible, and none is needed: the
// broker then creates no log for an existing partition.
bool has_lost_directory(const DiskEvidence& disks, const std::optional<std::string>& stored);

// Returns the next data of the znode. Store it only after each lost log has been recorded in its partition's state.
std::string directory_ids_to_store(const DiskEvidence& disks, const std::optional<std::string>& stored);

}  // namespace kz::broker
