// Pure functions that plan the controller's writes to partition state znodes. Each change carries the expected znode
// version. A plan based on stale state therefore fails without effect, and the controller plans again.
// Source: ZkPartitionStateMachine, ZkReplicaStateMachine, KafkaController.tryProcessAlterPartition @ 3.4.0.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/broker/controller/context.h"
#include "core/broker/partition_election/leader_election.h"
#include "core/broker/zk/zk_port.h"
#include "core/kafka/error.h"

namespace kz::broker {

struct StateChange {
  TopicPartition tp;
  zkdata::PartitionStateNode state;  // partition_epoch is the expected znode version (0 for a new partition)
  std::vector<BrokerId> recipients;  // brokers that get a LeaderAndIsr request after the write
  bool unclean = false;              // the leader was elected without an ISR member
  friend bool operator==(const StateChange&, const StateChange&) = default;
};
using PartitionErrors = std::map<TopicPartition, kafka::ErrorCode>;
struct StatePlan {
  std::vector<StateChange> changes;
  PartitionErrors rejected;
};

// Plans the initial state: the ISR is all online replicas, and the first one leads. A partition without an online
// replica is rejected.
StatePlan plan_new_partitions(const ControllerContext& context, const std::vector<TopicPartition>& partitions);
// Returns the ops that create the plan's znodes, parents first. The last plan.changes.size() ops create the states.
std::vector<ZkOp> create_ops(const StatePlan& plan);

// Where the replicas' logs end. A report is valid for one version of the state znode, and one run of its broker.
struct PartitionLogReports {
  int32_t partition_epoch = -1;
  int64_t asked_ms = 0;               // wall clock
  std::map<BrokerId, int64_t> asked;  // the broker epoch of each replica that was asked, even if it did not respond
  kafka::ReplicaLogReports replicas;
};
using LogReports = std::map<TopicPartition, PartitionLogReports>;
// Rejects a partition whose election must be planned again with reports. No response contains this code.
inline constexpr kafka::ErrorCode kNeedsLogReports = kafka::ErrorCode::kLeaderNotAvailable;

// Election parameters that are not part of the ControllerContext.
struct ElectionRules {
  ElectionKind kind = ElectionKind::kOffline;
  bool recovery_supported = true;          // inter.broker.protocol.version 3.2 or later (KIP-704)
  bool unclean = false;                    // allow unclean election for every partition
  std::set<std::string> unclean_topics{};  // topics whose configuration allows unclean election
  const LogReports* reports = nullptr;
  int64_t wait_ms = 0;  // kz.leader.election.wait.ms
};
// A partition that gets no leader is rejected, and may have a change too.
StatePlan plan_elections(const ControllerContext& context, const std::vector<TopicPartition>& partitions,
                         const ElectionRules& rules);
// Returns the topics that have a partition with no ISR member that stayed up. Whether it gets a leader depends on
// unclean.leader.election.enable.
std::set<std::string> topics_without_isr(const ControllerContext& context,
                                         const std::vector<TopicPartition>& partitions);

// Removes replicas from their ISRs. A partition whose leader is among them loses it. If it then has no leader and no
// member could lead, it keeps its ISR, so that any member can be the first to return. Apache's controller keeps only
// one of them.
StatePlan plan_isr_removal(const ControllerContext& context, const std::vector<PartitionReplica>& offline);

// Returns the conditional updates of the existing state znodes.
std::vector<ZkOp> update_ops(const std::vector<StateChange>& changes);

// One partition of an AlterPartition request.
struct IsrProposal {
  TopicPartition tp;
  BrokerId leader = -1;
  LeaderEpoch leader_epoch = 0;
  std::vector<BrokerId> isr;
  bool recovering = false;
  int32_t partition_epoch = 0;
  // False for AlterPartition version 0. After a rejection, a Kafka 2.7 leader would wait forever, while the ineligible
  // replica holds back its high watermark. It gets a new partition epoch without that replica instead.
  bool handles_rejection = true;
};
struct IsrPlan {
  std::vector<StateChange> changes;
  PartitionErrors rejected;
  std::vector<TopicPartition> unchanged;  // already have the proposed ISR; a retry gets the same response
};
IsrPlan plan_alter_partitions(const ControllerContext& context, const std::vector<IsrProposal>& proposals);

}  // namespace kz::broker
