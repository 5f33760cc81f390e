// The steps of a partition reassignment: propose an assignment, plan it, start it with throttles, check its status and
// clear the throttles. Source: ReassignPartitionsCommand.scala @ 3.4.0.
#pragma once
#include <boost/json/value_from.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/admin/client.h"
#include "core/admin/configs.h"
#include "core/admin/reassignments.h"
#include "core/admin/throttles.h"
#include "core/admin/topics.h"
#include "core/base/rng.h"
#include "core/kafka/replica_assignment.h"

namespace kz::admin {

using Replicas = std::vector<BrokerId>;
using ReplicaMap = std::map<TopicPartition, Replicas>;

// ---- Proposing an assignment ----

struct PlacementOptions {
  std::vector<std::string> topics{};
  std::vector<BrokerId> brokers{};  // the candidates; offline brokers are ignored
  bool rack_aware = true;
};
struct Placement {
  ReplicaMap current;                      // for a partition that is moving, its target; see describe_placement()
  std::vector<kafka::BrokerRack> brokers;  // sorted by id
};
// Fetches the input of propose_assignment(). With rack_aware, fails with kIllegalState and INVALID_REPLICA_ASSIGNMENT
// if only some of the brokers have a rack. A client with apache_messages gets both the old and the new replicas of a
// moving partition, as Apache's tool does, and so does a user who may not list the reassignments.
Task<AdminResult<Placement>> describe_placement(Client& client, PlacementOptions options);

// Assigns every topic from scratch, keeping its partition count and the replication factor of its first partition.
// Uses the same algorithm as brokers do for new topics.
AdminResult<ReplicaMap> propose_assignment(const Placement& placement, Rng& rng);

// A view of the proposal for one partition.
struct ProposalRow {
  const TopicPartition& partition;
  const Replicas& current;
  const Replicas& proposed;
};
// {"topic", "partition", "replicas", "proposed"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ProposalRow& row);

// ---- Planning ----

// The desired placement of replicas, as in a reassignment JSON file.
struct ReassignmentSpec {
  std::vector<std::pair<TopicPartition, Replicas>> partitions;  // in the user's order, possibly with duplicates
  LogDirTargets log_dirs;                                       // only replicas that must be in a specific directory
  ReplicaMap replicas() const { return {partitions.begin(), partitions.end()}; }
  std::set<std::string> topics() const;
};
// Fails with kInvalidArgument if a list is empty or has duplicates.
AdminResult<void> check_reassignment(const ReassignmentSpec& spec);

struct PlanReassignmentOptions {
  ReassignmentSpec spec{};
  bool additional = false;  // proceed even if reassignments are in progress
  bool allow_replication_factor_change = true;
};
struct ReassignmentPlan {
  ReplicaMap proposed{};
  ReplicaMap current{};  // of the proposed partitions, as in the metadata: a moving one has its old and new replicas
  LogDirTargets log_dirs{};
  Reassignments in_progress{};

  // The replicas that the proposed partitions will have without this plan. The plan holds while they stay the same.
  ReplicaMap basis() const;
  // The present replicas of a proposed partition: "0,1", or "0,1 (moving to 0,2)".
  std::string current_text(const TopicPartition& tp) const;
  // Describes each partition whose replication factor would change, on a line that starts with '\n'. Empty if none
  // does.
  std::string factor_changes() const;
};
// Checks the spec against the cluster. Changes nothing. Besides the errors of check_reassignment() and, unless the
// client has apache_messages, those of check_min_isr(), the client reports:
//   kIllegalState, REASSIGNMENT_IN_PROGRESS     unless `additional` is set
//   kInvalidArgument, BROKER_NOT_AVAILABLE      for an offline or unknown broker; see ErrorDetails::live_brokers
//   kNotFound                                   for a topic or partition that does not exist
//   kIllegalState, INVALID_REPLICATION_FACTOR   unless allow_replication_factor_change is set
Task<AdminResult<ReassignmentPlan>> plan_reassignment(Client& client, PlanReassignmentOptions options);

// Fails with kIllegalState if a partition would lose replicas and have fewer than min.insync.replicas. `current` must
// have all partitions of `proposed`.
Task<AdminResult<void>> check_min_isr(Client& client, ReplicaMap current, ReplicaMap proposed);

// The kIllegalState error for a partition that no longer has the replicas on which a plan was based.
std::unexpected<AdminError> replicas_changed(const TopicPartition& tp, const Replicas& planned_from,
                                             const Replicas& now);

// ---- Throttles (KIP-73) ----

// The brokers that have a partition's data, and the brokers that must copy it.
struct PartitionMove {
  std::set<BrokerId> sources, destinations;
};
using PartitionMoves = std::map<TopicPartition, PartitionMove>;
// Combines the reassignments in progress with the proposed ones, so that new throttles cover both.
PartitionMoves plan_moves(const Reassignments& in_progress, const ReplicaMap& proposed, const ReplicaMap& current);
// Return the value of kLeaderThrottledReplicas and kFollowerThrottledReplicas for each topic.
std::map<std::string, std::string> leader_throttles(const PartitionMoves& moves);
std::map<std::string, std::string> follower_throttles(const PartitionMoves& moves);
std::set<BrokerId> moving_brokers(const PartitionMoves& moves);

// Returns the request that adds these items to the topics' lists of throttled replicas, and keeps their other items.
// Skips a list that is "*". With Apache Kafka before 3.3, the request sets the merged lists, so it can undo a
// simultaneous change.
Task<AdminResult<AlterConfigsOptions>> plan_throttled_replicas(Client& client,
                                                               std::map<std::string, ConfigChanges> topics);

// Throttles replication between the live brokers that are involved in the moves. With replace_lists, it overwrites the
// topics' lists of throttled replicas as Apache's tool does, instead of adding to them.
Task<AdminResult<void>> throttle_replication(Client& client, PartitionMoves moves, int64_t bytes_per_second,
                                             bool replace_lists);
// Throttles moves between log directories on the brokers that have a target.
Task<AdminResult<void>> throttle_log_dir_moves(Client& client, LogDirTargets targets, int64_t bytes_per_second);

// Returns the brokers that may have a throttle from this reassignment: all live brokers and all target replicas.
Task<AdminResult<std::set<BrokerId>>> find_throttled_brokers(Client& client, ReassignmentSpec spec);
Task<AdminResult<void>> clear_broker_throttles(Client& client, std::set<BrokerId> brokers);
Task<AdminResult<void>> clear_topic_throttles(Client& client, std::set<std::string> topics);

// The throttle of some partitions, as the changes that remove it. Other throttled replicas stay, and so do the rates of
// the brokers that take part in other reassignments.
struct MoveThrottle {
  struct List {
    std::string topic, key, before;
    std::optional<std::string> after;  // nullopt deletes the key
  };
  std::vector<List> lists{};     // empty if the partitions are not throttled
  std::set<BrokerId> brokers{};  // they lose their leader and follower rates
};
Task<AdminResult<MoveThrottle>> find_move_throttle(Client& client, std::set<TopicPartition> partitions,
                                                   Reassignments in_progress);
// Removes the throttle of those of the partitions that are not moving. Call it after a cancellation or a
// failed start. Skips brokers that are down: without the lists, their rates apply to nothing.
Task<AdminResult<void>> remove_move_throttle(Client& client, std::set<TopicPartition> partitions);

// ---- Starting and verifying ----

// Starts the moves between brokers. Set throttles before this call. Afterwards, pass plan.log_dirs to move_log_dirs().
Task<RejectedPartitions> start_reassignment(Client& client, ReplicaMap proposed);

struct ReassignmentState {
  Replicas current, target;
  bool done = false;  // no reassignment is in progress; `current` may still differ from `target`
};
struct ReassignmentStatus {
  std::map<TopicPartition, ReassignmentState> partitions;
  LogDirMoveStates log_dirs;
  // Any partition in the cluster is being reassigned, or a log directory move of the spec is not done. Throttles are
  // still needed.
  bool in_progress = false;
};
Task<AdminResult<ReassignmentStatus>> verify_reassignment(Client& client, ReassignmentSpec spec);

// The status of one partition, including its moves between log directories.
struct PartitionStatusRow {
  const TopicPartition& partition;
  const ReassignmentState& state;
  std::vector<BrokerId> log_dirs_pending{};  // the brokers whose replica is not yet in its target directory
  bool log_dir_moving = false;
};
// {"topic", "partition", "state", "replicas", "target", "log_dirs_pending"}; the state is "completed", "in progress" or
// "not active".
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const PartitionStatusRow& row);
// The rows refer to `status`.
std::vector<PartitionStatusRow> status_rows(const ReassignmentStatus& status);

}  // namespace kz::admin
