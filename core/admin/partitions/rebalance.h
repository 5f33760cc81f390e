// Admin operations that rebalance a cluster, change a replication factor or decommission brokers. They keep no state
// outside the cluster: to resume an interrupted run, plan and run again. Brokers from Kafka 2.7 on are supported.
// The user needs Describe, Alter, DescribeConfigs and AlterConfigs on the cluster, and Describe, DescribeConfigs and
// AlterConfigs on the topics.
#pragma once
#include <boost/json/value_from.hpp>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "core/admin/client.h"
#include "core/admin/partitions/rebalance_plan.h"

namespace kz::admin {

// Reads the cluster and calls compute_rebalance_plan(). Changes nothing. Besides the errors of that function, fails
// with kIllegalState and REASSIGNMENT_IN_PROGRESS if another tool is reassigning partitions, or if another run has
// begun since the approved plan was made.
Task<AdminResult<RebalancePlan>> plan_rebalance(Client& client, RebalanceOptions options);

struct RebalanceProgress {
  int64_t partitions_done = 0;
  int64_t partitions_total = 0;
  int64_t partitions_moving = 0;
  int64_t bytes_done = 0;  // an estimate that includes the moves in flight; at most bytes_total
  int64_t bytes_total = 0;
  friend bool operator==(const RebalanceProgress&, const RebalanceProgress&) = default;
};
// {"partitions_done", "partitions_total", "partitions_moving", "bytes_done", "bytes_total"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const RebalanceProgress& progress);

inline constexpr int64_t kDefaultRebalanceThrottle = 50'000'000;  // bytes per second

struct RunRebalanceOptions {
  // The limit in bytes per second for what each broker sends and receives for the moving replicas. nullopt: no limit.
  // The run raises it while producers write too fast for the moves to catch up; see adjusted_throttle().
  std::optional<int64_t> throttle = kDefaultRebalanceThrottle;
  int32_t moves_per_broker = 5;  // the most copies that a broker sends or receives at a time
  // The run fails if for this long no move completes and no new replica gets closer to its leader.
  Duration stall_timeout = ms(300'000);
  // Both are optional, and are called on the client's executor after each poll of the cluster. The pause between two
  // polls is at most half a second.
  std::function<void(const RebalanceProgress&)> on_progress{};
  std::function<bool()> should_cancel{};  // true ends the run; see run_rebalance()
};

struct RebalanceResult {
  RebalanceProgress progress{};
  bool canceled = false;
  int64_t partitions_reverted = 0;  // the moves that were in flight when the run was canceled
  // The brokers that are down and still have the throttle of a run. The first run after their return restores it.
  std::vector<BrokerId> unrestored_brokers{};
};
// {"progress", "canceled", "partitions_reverted", "unrestored_brokers"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const RebalanceResult& result);

// Runs the moves, elects the new preferred leaders, and completes when all moves have.
//
// Only the moving replicas are throttled. The earlier throttles of brokers and topics are first saved in the cluster
// (see throttle_backup.h). On cancellation or failure, the moves in flight are reverted and completed moves stay. In
// every case the earlier throttles are then restored. If the task is destroyed or the process is killed, the moves in
// flight continue with their throttle, and the next run adopts them and restores the earlier throttles.
//
// A new run takes over from one that is still active, which then fails without reverting anything. The message of
// any other failure says what was done. Errors:
//   kTimeout                                  no progress for stall_timeout; the message says what waits for whom
//   kIllegalState, REASSIGNMENT_IN_PROGRESS   another run took over, or another tool changed a partition of the plan
//   kIllegalState, REPLICA_NOT_AVAILABLE      a decommissioned broker still has replicas, such as skipped partitions
Task<AdminResult<RebalanceResult>> run_rebalance(Client& client, RebalancePlan plan, RunRebalanceOptions options);

}  // namespace kz::admin
