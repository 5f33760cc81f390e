// Pure functions that plan partition reassignments. During a reassignment, the replica list holds the target replicas
// followed by the replicas being removed. `adding` and `removing` mark the difference, so any controller can resume
// from the topic znode. A reassignment completes when all target replicas are in the ISR.
// Source: KafkaController.onPartitionReassignment, validateReplicas, maybeBuildReassignment,
// ReplicaAssignment.reassignTo @ 3.4.0; KIP-455.
#pragma once
#include <map>
#include <optional>
#include <vector>

#include "core/broker/api_error.h"
#include "core/broker/controller/context.h"
#include "core/broker/controller/partition_plans.h"

namespace kz::broker {

// The target replicas of each partition. nullopt cancels the ongoing reassignment.
using ReassignmentTargets = std::map<TopicPartition, std::optional<std::vector<BrokerId>>>;
using PartitionAssignments = std::map<TopicPartition, zkdata::ReplicaAssignment>;
using ReassignmentErrors = std::map<TopicPartition, ApiError>;
// The contents of /admin/reassign_partitions.
using ListedReplicas = std::map<TopicPartition, std::vector<BrokerId>>;

// Returns the assignment during a reassignment to `target`. If one is ongoing, the new one starts from its original
// replicas.
zkdata::ReplicaAssignment reassigned(const zkdata::ReplicaAssignment& current, const std::vector<BrokerId>& target);

struct ReassignmentPlan {
  PartitionAssignments next;
  ReassignmentErrors rejected;
};
// Validates the targets, with Kafka's error messages. Unlike Kafka, it also rejects a change that would delete the last
// in-sync replica. only_live: brokers that get a new replica must be live.
ReassignmentPlan plan_reassignments(const ControllerContext& context, const ReassignmentTargets& targets,
                                    bool only_live);

// Returns the replicas that `next` drops, because their reassignment was canceled or replaced.
std::vector<PartitionReplica> plan_dropped_replicas(const ControllerContext& context, const PartitionAssignments& next);
// Returns an error for each partition that may need one of those replicas to keep a leader.
ReassignmentErrors check_dropped_replicas(const ControllerContext& context, const PartitionAssignments& next);

// Returns the brokers that `next` adds and that are still in the ISR from an earlier assignment. The controller leaves
// such a member behind if its write of the smaller ISR fails, or if it fails itself before that write. A partition
// whose ISR has no assigned replica is skipped, because only those brokers have all its records.
std::vector<PartitionReplica> stale_isr_members(const ControllerContext& context, const PartitionAssignments& next);

// Returns the leaders that are not among their partitions' replicas, and that an in-sync replica can replace. A
// controller leaves one behind if it fails after storing a cancellation. Such a leader would miss every later leader
// epoch, and then reject its followers and clients.
std::vector<PartitionReplica> dropped_leaders(const ControllerContext& context);

// Whether all target replicas are in the ISR and at least one of them is online.
bool reassignment_complete(const ControllerContext& context, const TopicPartition& tp);
// Returns the ongoing reassignments whose target includes one of `brokers`, or all of them for nullopt. Topics that are
// being deleted are excluded.
std::vector<TopicPartition> reassignments_to(const ControllerContext& context,
                                             const std::optional<std::vector<BrokerId>>& brokers);

// Bumps the leader epochs without changing the leaders. Brokers accept a new assignment only with a newer epoch.
std::vector<StateChange> plan_new_epochs(const ControllerContext& context,
                                         const std::vector<TopicPartition>& partitions);

// Returns the entries of /admin/reassign_partitions that have not been started yet.
ReassignmentTargets plan_listed(const ControllerContext& context, const ListedReplicas& listed);

// Why a partition's entry is removed from /admin/reassign_partitions.
enum class UnlistReason : uint8_t {
  kCompleted,  // the entry stays if it asks for other replicas than the partition now has
  kObsolete,   // the entry is removed unconditionally, for example because a newer request supersedes it
};
// Returns the entries that stay in /admin/reassign_partitions after those of `partitions` are removed.
ListedReplicas plan_unlisting(const ControllerContext& context, ListedReplicas listed,
                              const std::vector<TopicPartition>& partitions, UnlistReason reason);

}  // namespace kz::broker
