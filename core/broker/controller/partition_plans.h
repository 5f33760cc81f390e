// What the controller writes to the state znodes of partitions: pure functions of what it knows. Each change names the
// version that the znode must still have, so that a plan made from old knowledge changes nothing and is made again.
// Source: ZkPartitionStateMachine, ZkReplicaStateMachine, KafkaController.tryProcessAlterPartition @ 3.4.0.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/broker/controller/context.h"
#include "core/broker/controller/elections.h"
#include "core/broker/zk/zk_port.h"
#include "core/kafka/error.h"

namespace kz::broker {

struct StateChange {
  TopicPartition tp;
  PartitionStateNode state;          // partition_epoch: the znode's version before; of a new partition 0
  std::vector<BrokerId> recipients;  // of LeaderAndIsr, once it is written
  friend bool operator==(const StateChange&, const StateChange&) = default;
};
using PartitionErrors = std::map<TopicPartition, kafka::ErrorCode>;
struct StatePlan {
  std::vector<StateChange> changes;
  PartitionErrors refused;
};

// First leaders: all live replicas are in sync, the first one leads. Refused: no replica is alive.
StatePlan plan_new_partitions(const ControllerContext& context, const std::vector<TopicPartition>& partitions);
// The znodes that plan needs, parents first; the last plan.changes.size() of them are the states.
std::vector<ZkOp> creations(const StatePlan& plan);

// What elections need to know beside the context.
struct ElectionRules {
  ElectionKind kind = ElectionKind::kOffline;
  bool recovery_supported = true;          // inter.broker.protocol.version 3.2 or later (KIP-704)
  bool unclean = false;                    // every partition may lose records
  std::set<std::string> unclean_topics{};  // these may, by their configuration
};
StatePlan plan_elections(const ControllerContext& context, const std::vector<TopicPartition>& partitions,
                         const ElectionRules& rules);
// Topics of partitions that nobody in sync can lead: their configuration decides.
std::set<std::string> topics_without_isr(const ControllerContext& context,
                                         const std::vector<TopicPartition>& partitions);

// Takes replicas out of their ISRs; the last one of an ISR stays, without leading.
StatePlan plan_isr_removal(const ControllerContext& context, const std::vector<PartitionReplica>& offline);

// Writes of changes to znodes that are there.
std::vector<ZkOp> updates(const std::vector<StateChange>& changes);

// One partition of an AlterPartition request, as its leader wants it.
struct IsrProposal {
  TopicPartition tp;
  BrokerId leader = -1;
  LeaderEpoch leader_epoch = 0;
  std::vector<BrokerId> isr;
  bool recovering = false;
  int32_t partition_epoch = 0;
  // A leader of Kafka 2.7 whose wish is refused waits for ever, with the unfit replica holding its high watermark back.
  // It gets a new version instead, without that replica.
  bool takes_refusal = true;
};
struct IsrPlan {
  std::vector<StateChange> changes;
  PartitionErrors refused;
  std::vector<TopicPartition> as_they_are;  // have that ISR already: a repeated request gets the same answer
};
IsrPlan plan_alter_partitions(const ControllerContext& context, const std::vector<IsrProposal>& proposals);

}  // namespace kz::broker
