// Plans a rebalance, a change of the replication factor, or the removal of brokers. The planner is pure and
// deterministic. rebalance.h reads its input from a cluster and runs its result.
//
// The goals, in order of priority:
//   1. Each partition spans as many racks as it can.
//   2. Each broker stores within 10% of the mean number of bytes, with as few bytes copied as the planner can find.
//   3. Each broker has within 10% of the mean number of replicas. Only partitions under 1 MiB move for this goal.
//   4. Each broker is the preferred leader of within 10% of the mean number of partitions. This copies nothing.
// Racks and large partitions can put a goal out of reach. The plan then comes as close as single moves allow.
#pragma once
#include <boost/json/value_from.hpp>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/admin/error.h"
#include "core/admin/partitions/cluster_snapshot.h"

namespace kz::admin {

struct PlannedMove {
  TopicPartition partition{};
  Replicas current{};  // without the replicas that a reassignment in progress is adding
  Replicas target{};
  int64_t size_bytes = 0;    // of one replica
  bool in_progress = false;  // the partition is already being reassigned

  Replicas adding() const { return without_brokers(target, current); }
  Replicas removing() const { return without_brokers(current, target); }
  int64_t bytes_to_copy() const;
};
// {"topic", "partition", "replicas", "proposed", "size_bytes", "bytes_to_copy", "in_progress"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const PlannedMove& move);

// What a user has approved of a RebalancePlan.
struct ApprovedRebalance {
  std::vector<PlannedMove> moves{};  // only `partition`, `current` and `target` are used
  std::optional<int64_t> unfinished_run{};
};

struct RebalanceOptions {
  // The brokers to move all replicas off. If there are any, only their partitions change, and `topics` and
  // `replication_factor` must be unset.
  std::set<BrokerId> decommission{};
  std::set<std::string> topics{};               // balance only these topics; empty: all, including internal ones
  std::optional<int32_t> replication_factor{};  // the new factor of those topics
  bool rack_aware = true;
  int32_t disk_percent_max = 80;  // no data is copied to a broker whose disks would then be fuller than this
  // Set to check an earlier plan, made with the same options, instead of choosing moves. The result then has the
  // approved moves that remain to be done, with their present sizes.
  std::optional<ApprovedRebalance> approved{};
};

// What a broker holds of the topics that the plan covers.
struct ReplicaLoad {
  int64_t replicas = 0;
  int64_t leaders = 0;  // the partitions that it leads; a partition that moves gets its preferred leader
  int64_t bytes = 0;
};
struct BrokerChange {
  BrokerId broker = -1;
  std::optional<std::string> rack{};  // unknown for a broker that is down
  bool registered = true;
  bool disk_limited = false;  // the broker would have received more data, but for disk_percent_max
  ReplicaLoad before{};
  ReplicaLoad after{};
};
// {"broker", "rack", "registered", "disk_limited", "before", "after"}; a load is {"replicas", "leaders", "size_bytes"}.
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const BrokerChange& change);

// A partition that the plan cannot change. Either it has no leader to copy from, or it has an offline replica. A
// reassignment completes only when all target replicas are in sync, so the planner replaces the offline replica of a
// partition that must change, and skips a partition that would only move for balance.
struct SkippedPartition {
  TopicPartition partition{};
  bool has_leader = true;
  Replicas offline{};
};
// {"topic", "partition", "has_leader", "offline"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const SkippedPartition& skipped);

struct RebalancePlan {
  RebalanceOptions options{};
  std::vector<PlannedMove> moves{};         // sorted by partition; empty if there is nothing to improve
  std::vector<BrokerChange> brokers{};      // sorted by id; includes brokers that are down and have replicas
  std::vector<SkippedPartition> skipped{};  // sorted by partition
  // An earlier run has not finished, or has left throttles to restore. Run the plan even if it has no moves. Only
  // plan_rebalance() in rebalance.h sets this.
  bool resumes = false;
  std::optional<int64_t> unfinished_run{};  // the id of that run, if it has not finished
  // The partitions that do not move, and whose leader a preferred election would change.
  int64_t leaders_to_elect = 0;

  int64_t bytes_to_copy() const;
};
// {"moves", "brokers", "skipped", "bytes_to_copy", "resumes", "leaders_to_elect"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const RebalancePlan& plan);

// The snapshot needs reassignments and sizes. Reassignments in progress become moves of the plan. Errors:
//   kInvalidArgument                             the options contradict each other or are out of range
//   kNotFound                                    a topic does not exist
//   kIllegalState, INVALID_REPLICATION_FACTOR    too few brokers remain for a replication factor
//   kIllegalState, INVALID_REPLICA_ASSIGNMENT    too few racks remain, or only some brokers have a rack
//   kIllegalState, KAFKA_STORAGE_ERROR           a replica that must move fits on no broker within disk_percent_max
//   kIllegalState                                the approved moves no longer fit the cluster
// A broker to decommission that has no replicas, or is unknown, is not an error.
AdminResult<RebalancePlan> compute_rebalance_plan(const ClusterSnapshot& snapshot, const RebalanceOptions& options);

}  // namespace kz::admin
