// Explains why a partition has no leader: what each replica has, whom the controller waits for, and what an unclean
// election would lose. docs/reference/restarts.md has the rules that this follows.
#pragma once
#include <boost/json/value_from.hpp>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/admin/client.h"
#include "core/admin/topics.h"
#include "core/kafka/log_end.h"

namespace kz::admin {

struct OfflineReplica {
  TopicPartition tp;
  BrokerId broker = -1;
  bool in_sync = false;
  bool running = false;    // its broker is registered
  bool available = false;  // and its log is not on a failed disk or of another topic
  bool awaited = false;    // the partition waits for this replica
  std::optional<kafka::LogEnd> end{};
  std::optional<int64_t> wait_ms{};  // until the controller continues without an awaited replica, if it ever does
  bool waits_indefinitely = false;   // the controller reports a wait without a limit

  bool has_lost_log() const { return end && end->lost; }
};
// {"partition", "broker", "in_sync", "state", "leader_epoch", "log_end_offset", "awaited", "wait_ms"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const OfflineReplica& replica);

// The replicas of one partition without a leader, in the order of the assignment.
using OfflinePartition = std::vector<OfflineReplica>;

// Whether a replica is available that the controller elects, at the latest after its wait.
bool has_candidate(const OfflinePartition& partition);
// Whether the partition stays offline because an ISR member has lost its log.
bool is_lost(const OfflinePartition& partition);

// Derives everything except the ends of the logs and the wait from the metadata.
OfflinePartition offline_partition(const TopicPartition& tp, const client::PartitionInfo& partition,
                                   const std::map<BrokerId, client::ClusterNode>& brokers);

// Returns the partitions of `topics` that have no leader. A replica has no end if its broker does not respond or is not
// a kz broker. `topics` must outlive the task.
Task<std::vector<OfflinePartition>> describe_offline_partitions(Client& client, const Topics& topics);
// The same for all topics.
Task<AdminResult<std::vector<OfflinePartition>>> find_offline_partitions(Client& client);

// Returns whether the controller is a kz broker, which elects the best log. `tp` is any partition that exists.
Task<AdminResult<bool>> controller_compares_logs(Client& client, TopicPartition tp);

// Returns a sentence that names the replica that an unclean election would choose, and those that may have more.
std::string unclean_election_preview(const OfflinePartition& partition, bool compares_logs);

}  // namespace kz::admin
