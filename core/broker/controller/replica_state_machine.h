// Starts, stops and removes replicas. Source: ZkReplicaStateMachine @ 3.4.0.
// Owned by the Controller, whose thread rule applies.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "core/broker/controller/partition_state_machine.h"

namespace kz::broker {

class ReplicaStateMachine {
 public:
  ReplicaStateMachine(ControllerContext& context, ControllerZkClient& zk, RequestBatch& batch,
                      PartitionStateMachine& partitions)
      : context_(context), zk_(zk), batch_(batch), partitions_(partitions) {}

  // Forgets the unfinished work of an earlier controller epoch.
  void reset() { leftover_logs_.clear(); }
  // Adds the partitions' states to the batch. Like set_offline(), it skips replicas whose deletion has started.
  void set_online(const std::vector<PartitionReplica>& replicas);
  // Stops the replicas and removes them from their ISRs.
  Task<> set_offline(std::vector<PartitionReplica> replicas);
  // Like set_offline(), and deletes the logs of those that are known to have left their ISRs.
  Task<> remove(std::vector<PartitionReplica> replicas);
  // For a broker that has returned: adds to the batch the removed replicas whose deletion it has not confirmed, unless
  // it has been assigned them again. They are only stopped. The broker was away when they were removed, so their logs
  // may have records that no other replica has. Only delete_leftovers() releases them.
  void stop_leftovers(BrokerId id);
  // Call when the topic's deletion starts. Deletes those logs too: now, or when their brokers return. They would take
  // the replicas of a new topic with the same name offline.
  void delete_leftovers(const std::string& topic);
  void on_log_deleted(BrokerId id, const TopicPartition& tp) { leftover_logs_[id].erase(tp); }

 private:
  ControllerContext& context_;
  ControllerZkClient& zk_;
  RequestBatch& batch_;
  PartitionStateMachine& partitions_;
  log::Logger log_{"kafka.controller.KafkaController"};
  // The logs of removed replicas, each with whether its topic has been deleted.
  std::map<BrokerId, std::map<TopicPartition, bool>> leftover_logs_;
};

}  // namespace kz::broker
