// Pure functions that plan the controller's reaction to broker changes, election requests and topic deletions.
// Source: KafkaController.processBrokerChange, doControlledShutdown, checkAndTriggerAutoLeaderRebalance,
// processReplicaLeaderElection, TopicDeletionManager.scala @ 3.4.0.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "core/broker/controller/context.h"
#include "core/broker/controller/partition_plans.h"

namespace kz::broker {

using BrokerNodes = std::map<BrokerId, zkdata::BrokerNode>;

struct BrokerChanges {
  std::vector<BrokerId> added;
  std::vector<BrokerId> bounced;  // re-registered with a higher broker epoch, so the broker needs all state again
  std::vector<BrokerId> dead;
  bool empty() const { return added.empty() && bounced.empty() && dead.empty(); }
};
BrokerChanges compare_brokers(const BrokerNodes& known, const BrokerNodes& found);

// The partitions that a broker leads and follows at controlled shutdown. Single-replica partitions are excluded.
struct ShutdownPlan {
  std::vector<TopicPartition> led;
  std::vector<PartitionReplica> followed;
};
ShutdownPlan plan_shutdown(const ControllerContext& context, BrokerId broker);

struct RequestedElections {
  std::vector<TopicPartition> partitions;
  PartitionErrors rejected;
};
// Selects the partitions that need a requested election (KIP-460). An unclean election applies only to partitions
// without a live leader. Errors are reported only for `named` partitions, not if `all` is set.
RequestedElections plan_requested_elections(const ControllerContext& context, const std::vector<TopicPartition>& named,
                                            bool all, bool unclean);
// Returns the partitions that need a preferred leader election because their preferred broker's leader imbalance
// exceeds imbalance_percentage.
std::vector<TopicPartition> plan_rebalance(const ControllerContext& context, int32_t imbalance_percentage);

// One round of topic deletion. `finished` lists the topics whose replicas are all deleted, so that their znodes can be
// removed. `start` lists the topics to begin deleting.
struct DeletionPlan {
  std::vector<std::string> finished;
  std::vector<std::string> start;
  std::vector<PartitionReplica> retry;  // replicas of `start` whose deletion failed earlier
};
DeletionPlan plan_deletions(const ControllerContext& context);

}  // namespace kz::broker
