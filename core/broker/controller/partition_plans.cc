#include "core/broker/controller/partition_plans.h"

#include <algorithm>

#include "core/base/planted_bugs.h"
#include "core/broker/zk/paths.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

bool contains(const std::vector<BrokerId>& brokers, BrokerId id) {
  return std::ranges::find(brokers, id) != brokers.end();
}

// What an election starts from; none: nothing is known of the partition's state.
std::optional<ElectionInput> election_input(const ControllerContext& context, const TopicPartition& tp,
                                            const ElectionRules& rules) {
  const ControllerContext::Partition* p = context.partition(tp);
  if (!p || !p->leadership || p->leadership->controller_epoch > context.epoch) return std::nullopt;
  ElectionInput input;
  input.tp = tp;
  input.current = *p->leadership;
  input.replicas = p->assignment.replicas;
  input.target_replicas = p->assignment.target();
  input.unclean_allowed = rules.unclean || rules.unclean_topics.contains(tp.topic);
  return input;
}

ErrorCode check(const ControllerContext& context, const IsrProposal& wanted) {
  const ControllerContext::Partition* p = context.partition(wanted.tp);
  if (!p || !p->leadership) return ErrorCode::kUnknownTopicOrPartition;
  const PartitionStateNode& now = *p->leadership;
  // Whoever knows more than this controller should look for the right one.
  if (wanted.partition_epoch > now.partition_epoch || wanted.leader_epoch > now.leader_epoch)
    return ErrorCode::kNotController;
  if (wanted.leader_epoch < now.leader_epoch) return ErrorCode::kFencedLeaderEpoch;
  return ErrorCode::kNone;
}

bool eligible(const ControllerContext& context, BrokerId id) {
  return context.live.contains(id) && !context.shutting_down.contains(id);
}

bool granted_already(const IsrProposal& wanted, const PartitionStateNode& now) {
  if (wanted.leader != now.leader || wanted.recovering != now.recovering) return false;
  if (wanted.isr == now.isr) return true;
  // The first attempt may have been recorded without some of the proposed replicas.
  const bool retry = wanted.takes_refusal ? wanted.partition_epoch == now.partition_epoch - 1
                                          : wanted.partition_epoch < now.partition_epoch;
  return retry && std::ranges::all_of(now.isr, [&](BrokerId id) { return contains(wanted.isr, id); });
}

// A leader may propose a replica for what it fetched before it restarted with a shorter log (KAFKA-14139). KIP-903 puts
// broker epochs into the request; these versions have none. So a broker is not added to a state that is older than its
// registration. The state is written without it, which fences the proposal, and its next fetch makes a new one.
bool may_have_restarted_since(const ControllerContext& context, const TopicPartition& tp, BrokerId id) {
  const ControllerContext::Partition& p = *context.partition(tp);
  return !contains(p.leadership->isr, id) && context.live.at(id).epoch > p.leadership_zxid;
}

// After the epochs: whether the change itself may be made.
ErrorCode check_isr(const ControllerContext& context, const IsrProposal& wanted, const PartitionStateNode& now) {
  if (wanted.partition_epoch < now.partition_epoch && !planted_bugs.ignore_isr_version)
    return ErrorCode::kInvalidUpdateVersion;
  if (wanted.isr.empty() || !contains(wanted.isr, wanted.leader) || now.leader != wanted.leader)
    return ErrorCode::kInvalidRequest;
  if (wanted.recovering && (wanted.isr.size() > 1 || !now.recovering)) return ErrorCode::kInvalidRequest;
  const bool fit = std::ranges::all_of(wanted.isr, [&](BrokerId id) { return eligible(context, id); });
  return fit || !wanted.takes_refusal ? ErrorCode::kNone : ErrorCode::kIneligibleReplica;
}

}  // namespace

StatePlan plan_new_partitions(const ControllerContext& context, const std::vector<TopicPartition>& partitions) {
  StatePlan plan;
  for (const TopicPartition& tp : partitions) {
    const ControllerContext::Partition* p = context.partition(tp);
    if (!p) continue;
    StateChange change;
    change.tp = tp;
    for (const BrokerId id : p->assignment.replicas) {
      if (context.replica_online(id, tp)) change.state.isr.push_back(id);
    }
    if (change.state.isr.empty()) {
      plan.refused[tp] = ErrorCode::kEligibleLeadersNotAvailable;
      continue;
    }
    change.state.leader = change.state.isr[0];
    change.state.controller_epoch = context.epoch;
    change.state.partition_epoch = 0;
    change.recipients = change.state.isr;
    plan.changes.push_back(std::move(change));
  }
  return plan;
}

std::vector<ZkOp> creations(const StatePlan& plan) {
  std::vector<ZkOp> ops;
  const std::string* topic = nullptr;
  for (const StateChange& change : plan.changes) {
    if (!topic || *topic != change.tp.topic) ops.push_back(ZkOp::create(zkpath::partitions(change.tp.topic), {}));
    topic = &change.tp.topic;
  }
  for (const StateChange& change : plan.changes) {
    ops.push_back(ZkOp::create(zkpath::partition(change.tp.topic, change.tp.partition), {}));
  }
  for (const StateChange& change : plan.changes) {
    ops.push_back(ZkOp::create(zkpath::state(change.tp), encode_partition_state(change.state)));
  }
  return ops;
}

StatePlan plan_elections(const ControllerContext& context, const std::vector<TopicPartition>& partitions,
                         const ElectionRules& rules) {
  StatePlan plan;
  for (const TopicPartition& tp : partitions) {
    const std::optional<ElectionInput> input = election_input(context, tp, rules);
    if (!input) {
      plan.refused[tp] = ErrorCode::kUnknownTopicOrPartition;
      continue;
    }
    ElectionResult result = elect_leader(
        rules.kind, *input, rules.recovery_supported, [&](BrokerId id) { return context.replica_online(id, tp); },
        [&](BrokerId id) { return context.shutting_down.contains(id); });
    if (!result.state) {
      plan.refused[tp] = rules.kind == ElectionKind::kPreferred ? ErrorCode::kPreferredLeaderNotAvailable
                                                                : ErrorCode::kEligibleLeadersNotAvailable;
      continue;
    }
    result.state->controller_epoch = context.epoch;
    plan.changes.push_back({tp, std::move(*result.state), std::move(result.recipients)});
  }
  return plan;
}

std::set<std::string> topics_without_isr(const ControllerContext& context,
                                         const std::vector<TopicPartition>& partitions) {
  std::set<std::string> out;
  for (const TopicPartition& tp : partitions) {
    const ControllerContext::Partition* p = context.partition(tp);
    if (!p || !p->leadership) continue;
    const auto online = [&](BrokerId id) { return context.replica_online(id, tp); };
    if (std::ranges::none_of(p->leadership->isr, online)) out.insert(tp.topic);
  }
  return out;
}

StatePlan plan_isr_removal(const ControllerContext& context, const std::vector<PartitionReplica>& offline) {
  std::map<TopicPartition, std::vector<BrokerId>> leaving;
  for (const auto& [tp, id] : offline) leaving[tp].push_back(id);
  StatePlan plan;
  for (const auto& [tp, brokers] : leaving) {
    const ControllerContext::Partition* p = context.partition(tp);
    if (!p || !p->leadership || p->leadership->controller_epoch > context.epoch) continue;
    StateChange change{tp, *p->leadership, p->assignment.replicas};
    for (const BrokerId id : brokers) {
      std::erase(change.recipients, id);
      if (!contains(change.state.isr, id)) continue;
      if (change.state.leader == id) change.state.leader = kNoLeader;
      if (change.state.isr.size() > 1) std::erase(change.state.isr, id);
    }
    if (change.state.leader == p->leadership->leader && change.state.isr == p->leadership->isr) continue;
    ++change.state.leader_epoch;
    change.state.controller_epoch = context.epoch;
    plan.changes.push_back(std::move(change));
  }
  return plan;
}

std::vector<ZkOp> updates(const std::vector<StateChange>& changes) {
  std::vector<ZkOp> ops;
  ops.reserve(changes.size());
  for (const StateChange& change : changes) {
    ops.push_back(
        ZkOp::set(zkpath::state(change.tp), encode_partition_state(change.state), change.state.partition_epoch));
  }
  return ops;
}

IsrPlan plan_alter_partitions(const ControllerContext& context, const std::vector<IsrProposal>& proposals) {
  IsrPlan plan;
  for (const IsrProposal& wanted : proposals) {
    if (const ErrorCode code = check(context, wanted); code != ErrorCode::kNone) {
      plan.refused[wanted.tp] = code;
      continue;
    }
    const PartitionStateNode& now = *context.partition(wanted.tp)->leadership;
    // Before the check of versions: the answer to the same request may have been lost.
    if (granted_already(wanted, now)) {
      plan.as_they_are.push_back(wanted.tp);
      continue;
    }
    if (const ErrorCode code = check_isr(context, wanted, now); code != ErrorCode::kNone) {
      plan.refused[wanted.tp] = code;
      continue;
    }
    StateChange change{wanted.tp, now, {}};
    change.state.isr = wanted.isr;
    std::erase_if(change.state.isr, [&](BrokerId id) {
      return id != wanted.leader && (!eligible(context, id) || may_have_restarted_since(context, wanted.tp, id));
    });
    change.state.recovering = wanted.recovering;
    change.state.controller_epoch = context.epoch;
    plan.changes.push_back(std::move(change));
  }
  return plan;
}

}  // namespace kz::broker
