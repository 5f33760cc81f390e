// Partition reassignment. The topic znode is written before the first step and again after the last one, so a new
// controller can resume from any point in between. Source: KafkaController.onPartitionReassignment,
// processZkPartitionReassignment, processApiPartitionReassignment @ 3.4.0; KIP-455.
// Owned by the Controller, whose thread rule applies.
#pragma once
#include <functional>
#include <optional>
#include <vector>

#include "core/broker/controller/reassignment_plans.h"
#include "core/broker/controller/replica_state_machine.h"

namespace kz::broker {

class ReassignmentManager {
 public:
  ReassignmentManager(const ControllerConfig& config, ControllerContext& context, ControllerZkClient& zk,
                      ControllerEventManager& events, RequestBatch& batch, PartitionStateMachine& partitions,
                      ReplicaStateMachine& replicas)
      : config_(config),
        context_(context),
        zk_(zk),
        events_(events),
        batch_(batch),
        partitions_(partitions),
        replicas_(replicas) {}

  // AlterPartitionReassignments (KIP-455). `done` runs when the reassignments have started, or gets nullopt if this
  // broker is not the controller.
  using ReassignDone = std::move_only_function<void(std::optional<ReassignmentErrors>)>;
  Task<> alter(ReassignmentTargets targets, ReassignDone done);
  // Starts the reassignments in /admin/reassign_partitions, and watches that znode.
  Task<> process_znode();
  // Removes entries from that znode; see plan_unlisting().
  Task<> unlist(std::vector<TopicPartition> partitions, UnlistReason reason);
  // Moves the leadership off the dropped_leaders() and stops them. Call during a failover.
  Task<> replace_dropped_leaders();
  // Continues ongoing reassignments after a failover or the start of a broker.
  Task<> resume(std::vector<TopicPartition> partitions);
  // Completes the reassignments whose target replicas are all in sync.
  Task<> complete(std::vector<TopicPartition> candidates);

 private:
  Task<ZkResult> read_znode();
  // Starts or resumes reassignments, and completes those whose target replicas are already in sync.
  Task<ReassignmentErrors> reassign(PartitionAssignments next);
  // Removes the stale_isr_members() from their ISRs. Returns an error for each partition that still has one.
  Task<ReassignmentErrors> remove_stale_isr_members(PartitionAssignments next);
  Task<> finish(std::vector<TopicPartition> partitions);
  Task<ReassignmentErrors> store_assignments(PartitionAssignments next);
  // Bumps the leader epochs in order to send the current assignment to all replicas.
  Task<> renew_leader_epochs(std::vector<TopicPartition> partitions);

  const ControllerConfig& config_;
  ControllerContext& context_;
  ControllerZkClient& zk_;
  ControllerEventManager& events_;
  RequestBatch& batch_;
  PartitionStateMachine& partitions_;
  ReplicaStateMachine& replicas_;
  log::Logger log_ = config_.logger();
};

}  // namespace kz::broker
