// Admin operations on partition reassignments (KIP-455), moves between log directories (KIP-113) and leader elections
// (KIP-460). See reassignment_plan.h for planning, throttling and verifying a reassignment.
#pragma once
#include <boost/json/value_from.hpp>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/admin/client.h"
#include "core/base/topic_partition.h"

namespace kz::admin {

// A reassignment in progress. `replicas` includes both the adding and the removing replicas.
struct Reassignment {
  std::vector<BrokerId> replicas, adding, removing;
  std::vector<BrokerId> origin() const;  // the replicas if it is canceled
  std::vector<BrokerId> target() const;  // the replicas when it has completed
};
// {"replicas", "adding", "removing"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const Reassignment& reassignment);

using Reassignments = std::map<TopicPartition, Reassignment>;

// Fetches the reassignments in progress from the controller.
Task<AdminResult<Reassignments>> list_reassignments(Client& client);

// Estimates how much of each partition has been copied to its adding replicas, in percent. Omits partitions that are
// empty, have no adding replicas, or whose brokers do not respond.
Task<std::map<TopicPartition, int64_t>> reassignment_progress(Client& client, Reassignments reassignments);

// A view of one reassignment in progress.
struct ReassignmentRow {
  const TopicPartition& partition;
  const Reassignment& reassignment;
  std::optional<int64_t> copied_percent;
};
// {"topic", "partition", "replicas", "adding", "removing", "copied_percent"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ReassignmentRow& row);

// The target replicas of each partition. nullopt cancels the partition's reassignment.
using ReassignmentTargets = std::map<TopicPartition, std::optional<std::vector<BrokerId>>>;
using RejectedPartitions = std::map<TopicPartition, AdminError>;
// Starts or cancels reassignments. If the whole request fails, every partition is returned with that error.
Task<RejectedPartitions> alter_reassignments(Client& client, ReassignmentTargets targets);

struct CanceledReassignments {
  std::vector<TopicPartition> active;  // the requested partitions that were being reassigned
  RejectedPartitions rejected;         // those of them that could not be canceled
};
Task<AdminResult<CanceledReassignments>> cancel_reassignments(Client& client, std::set<TopicPartition> partitions);

// ---- Moves between the log directories of a broker ----

// The replica of a partition on one broker.
struct PartitionReplica {
  BrokerId broker = -1;
  TopicPartition partition;
  friend auto operator<=>(const PartitionReplica&, const PartitionReplica&) = default;
  // Like TopicPartitionReplica.toString().
  std::string text() const { return partition.text() + "-" + std::to_string(broker); }
};
using ReplicaSizes = std::map<PartitionReplica, int64_t>;
// In bytes. Omits the brokers that do not respond, and may include other replicas of the same partitions.
Task<ReplicaSizes> describe_replica_sizes(Client& client, std::vector<PartitionReplica> replicas);

using LogDirTargets = std::map<PartitionReplica, std::string>;  // the directory that each replica should be in

struct LogDirMoveState {
  std::string target;
  std::string current;         // empty if the replica is in no online directory
  std::string future;          // the directory that the replica is being copied to, or empty
  bool target_online = false;  // the broker has the target directory, and it is online
  bool moving() const { return !current.empty() && !future.empty(); }
  bool done() const { return !current.empty() && future.empty(); }
};
using LogDirMoveStates = std::map<PartitionReplica, LogDirMoveState>;
Task<AdminResult<LogDirMoveStates>> describe_log_dir_moves(Client& client, LogDirTargets targets);
// Returns the targets that cancel the moves in progress, namely the current directories of those replicas.
LogDirTargets plan_cancel_log_dir_moves(const LogDirMoveStates& states);

struct MoveLogDirsOptions {
  LogDirTargets targets{};
  int64_t timeout_ms = 10000;
};
struct LogDirMoves {
  struct Failure {
    PartitionReplica replica;
    AdminError error;
  };
  std::vector<std::vector<PartitionReplica>> started;  // one sorted list for each attempt that started a move
  std::vector<PartitionReplica> timed_out;
  std::optional<Failure> failure;  // the error that ended the operation early
};
// Starts the moves. A replica that a reassignment has not yet created on its broker is retried until the timeout.
Task<LogDirMoves> move_log_dirs(Client& client, MoveLogDirsOptions options);

// ---- Leader elections ----

enum class ElectionType : int8_t { kPreferred = 0, kUnclean = 1 };
struct ElectLeadersOptions {
  ElectionType type = ElectionType::kPreferred;
  std::optional<std::set<TopicPartition>> partitions{};  // nullopt: all partitions that need an election
};
// For each partition, nullopt if a leader was elected, or else the error. ELECTION_NOT_NEEDED is not a failure.
using Elections = std::map<TopicPartition, std::optional<AdminError>>;
inline bool election_failed(const std::optional<AdminError>& error) {
  return error && error->kafka_error != kafka::ErrorCode::kElectionNotNeeded;
}
Task<AdminResult<Elections>> elect_leaders(Client& client, ElectLeadersOptions options);

}  // namespace kz::admin
