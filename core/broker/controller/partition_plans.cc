#include "core/broker/controller/partition_plans.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/planted_bugs.h"
#include "core/kafka/znode/paths.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

bool contains(const std::vector<BrokerId>& brokers, BrokerId id) {
  return std::ranges::find(brokers, id) != brokers.end();
}

// Returns nullopt if the partition's state is unknown or was written by a newer controller.
std::optional<ElectionInput> election_input(const ControllerContext& context, const TopicPartition& tp,
                                            const ElectionRules& rules) {
  const ControllerContext::Partition* p = context.partition(tp);
  if (!p || !p->leadership || p->leadership->controller_epoch > context.epoch) return std::nullopt;
  ElectionInput input;
  input.current = *p->leadership;
  input.target_replicas = p->assignment.target();
  input.unclean_allowed = rules.unclean || rules.unclean_topics.contains(tp.topic);
  input.recovery_supported = rules.recovery_supported;
  input.wait_ms = rules.wait_ms;

  const PartitionLogReports* reports = rules.reports && rules.reports->contains(tp) ? &rules.reports->at(tp) : nullptr;
  for (const BrokerId id : p->assignment.replicas) {
    ElectionReplica& replica = input.replicas.emplace_back(
        ElectionReplica{.id = id,
                        .broker_epoch = context.live.contains(id) ? context.live.at(id).epoch : -1,
                        .shutting_down = context.shutting_down.contains(id),
                        .online = context.replica_online(id, tp),
                        .stayed_up = context.stayed_up(id, tp),
                        .waiting = context.is_waiting(id, tp)});

    // A report counts only if the state has not changed, and the broker has not restarted, since the replica was asked.
    if (!reports || reports->partition_epoch != input.current.partition_epoch) continue;
    input.asked_ms = reports->asked_ms;
    replica.asked = reports->asked.contains(id) && reports->asked.at(id) == replica.broker_epoch;
    if (replica.asked && reports->replicas.contains(id)) input.reports[id] = reports->replicas.at(id);
  }
  return input;
}

ErrorCode check_epochs(const ControllerContext& context, const IsrProposal& proposal) {
  const ControllerContext::Partition* p = context.partition(proposal.tp);
  if (!p || !p->leadership) return ErrorCode::kUnknownTopicOrPartition;
  const zkdata::PartitionStateNode& current = *p->leadership;
  // A leader with newer epochs than ours has heard from a newer controller.
  if (proposal.partition_epoch > current.partition_epoch || proposal.leader_epoch > current.leader_epoch)
    return ErrorCode::kNotController;
  if (proposal.leader_epoch < current.leader_epoch) return ErrorCode::kFencedLeaderEpoch;
  return ErrorCode::kNone;
}

bool eligible(const ControllerContext& context, BrokerId id) {
  return context.live.contains(id) && !context.shutting_down.contains(id);
}

bool already_applied(const IsrProposal& proposal, const zkdata::PartitionStateNode& current) {
  if (proposal.leader != current.leader || proposal.recovering != current.recovering) return false;
  if (proposal.isr == current.isr) return true;
  // The first attempt may have been recorded without some of the proposed replicas.
  const bool retry = proposal.handles_rejection ? proposal.partition_epoch == current.partition_epoch - 1
                                                : proposal.partition_epoch < current.partition_epoch;
  return retry && std::ranges::all_of(current.isr, [&](BrokerId id) { return contains(proposal.isr, id); });
}

// A leader may propose a replica based on fetches from before that replica restarted with a shorter log (KAFKA-14139).
// KIP-903 adds broker epochs to the request, but these versions do not have them. So a broker is not added to the ISR
// if it registered after the state was written. The state is written without it, which fences the proposal. The
// broker's next fetch triggers a new one.
bool may_have_restarted_since(const ControllerContext& context, const TopicPartition& tp, BrokerId id) {
  const ControllerContext::Partition& p = *context.partition(tp);
  return !contains(p.leadership->isr, id) && context.live.at(id).epoch > p.leadership_zxid;
}

// Validates the proposed ISR. The caller has already checked the epochs with check_epochs().
ErrorCode check_isr(const ControllerContext& context, const IsrProposal& proposal,
                    const zkdata::PartitionStateNode& current) {
  int32_t based_on = proposal.partition_epoch;
  if (planted_bugs.ignore_isr_version) based_on = current.partition_epoch;
  if (based_on < current.partition_epoch) return ErrorCode::kInvalidUpdateVersion;

  const bool from_leader = current.leader == proposal.leader;
  if (proposal.isr.empty() || !contains(proposal.isr, proposal.leader) || !from_leader)
    return ErrorCode::kInvalidRequest;

  // A recovering leader is alone in the ISR, and only an unclean election can start a recovery (KIP-704).
  if (proposal.recovering && (proposal.isr.size() > 1 || !current.recovering)) return ErrorCode::kInvalidRequest;

  const bool fit = std::ranges::all_of(proposal.isr, [&](BrokerId id) { return eligible(context, id); });
  return fit || !proposal.handles_rejection ? ErrorCode::kNone : ErrorCode::kIneligibleReplica;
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
      plan.rejected[tp] = ErrorCode::kEligibleLeadersNotAvailable;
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

std::vector<ZkOp> create_ops(const StatePlan& plan) {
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
    ops.push_back(ZkOp::create(zkpath::state(change.tp), zkdata::encode_partition_state(change.state)));
  }
  return ops;
}

// Runs elect_leader() for each partition, and turns its results into znode writes and error codes. An ISR member has
// "stayed up" if it has been online since a state with a leader was written, so that it has every committed record.
// Without such a member, the election needs the replicas' reports of where their logs end.
StatePlan plan_elections(const ControllerContext& context, const std::vector<TopicPartition>& partitions,
                         const ElectionRules& rules) {
  StatePlan plan;
  for (const TopicPartition& tp : partitions) {
    const std::optional<ElectionInput> input = election_input(context, tp, rules);
    if (!input) {
      plan.rejected[tp] = ErrorCode::kUnknownTopicOrPartition;
      continue;
    }

    ElectionResult result = elect_leader(rules.kind, *input);
    if (result.state && result.state->leader != kNoLeader) {
      const BrokerId leader = result.state->leader;
      const zkdata::PartitionStateNode& before = input->current;
      KZ_ASSERT_MSG(context.replica_online(leader, tp), "the elected leader is online");
      KZ_ASSERT_MSG(contains(context.partition(tp)->assignment.replicas, leader), "the elected leader is a replica");
      KZ_ASSERT_MSG(result.state->leader_epoch > before.leader_epoch, "an election starts a leader epoch");
      KZ_ASSERT_MSG(!result.unclean || input->unclean_allowed, "an unclean election needs permission");
      const bool compared = before.leader == kNoLeader && input->reports.contains(leader);
      KZ_ASSERT_MSG(compared || (contains(before.isr, leader) && context.stayed_up(leader, tp)),
                    "only an ISR member that stayed up is elected without a report");
      KZ_ASSERT_MSG(compared || zkdata::without(result.state->isr, before.isr).empty(),
                    "an election without reports adds no ISR member");
    } else if (result.needs_reports) {
      plan.rejected[tp] = kNeedsLogReports;
    } else {
      plan.rejected[tp] = rules.kind == ElectionKind::kPreferred ? ErrorCode::kPreferredLeaderNotAvailable
                                                                 : ErrorCode::kEligibleLeadersNotAvailable;
    }

    // A partition that gets no leader may still have a new state: the old leader is removed, or a wait is recorded.
    if (!result.state) continue;
    result.state->controller_epoch = context.epoch;
    plan.changes.push_back({tp, std::move(*result.state), std::move(result.recipients), result.unclean});
  }
  return plan;
}

std::set<std::string> topics_without_isr(const ControllerContext& context,
                                         const std::vector<TopicPartition>& partitions) {
  std::set<std::string> out;
  for (const TopicPartition& tp : partitions) {
    const ControllerContext::Partition* p = context.partition(tp);
    if (!p || !p->leadership) continue;
    const auto stayed_up = [&](BrokerId id) { return context.stayed_up(id, tp); };
    if (p->leadership->wait_until_ms || std::ranges::none_of(p->leadership->isr, stayed_up)) out.insert(tp.topic);
  }
  return out;
}

// The brokers of the replicas in `offline` may still be running, as when a topic is deleted or a reassignment drops a
// replica.
StatePlan plan_isr_removal(const ControllerContext& context, const std::vector<PartitionReplica>& offline) {
  std::map<TopicPartition, std::vector<BrokerId>> leaving;
  for (const auto& [tp, id] : offline) leaving[tp].push_back(id);

  StatePlan plan;
  for (const auto& [tp, brokers] : leaving) {
    const ControllerContext::Partition* p = context.partition(tp);
    if (!p || !p->leadership || p->leadership->controller_epoch > context.epoch) continue;

    StateChange change{tp, *p->leadership, p->assignment.replicas};
    if (contains(brokers, change.state.leader)) change.state.leader = kNoLeader;

    // A controller that failed during a reassignment may have left a former replica in the ISR. An assigned member can
    // lead if it has not restarted since the state was written, either while the partition had a leader (stayed_up) or
    // while it waited for replicas after an outage (is_waiting).
    const auto can_lead = [&](BrokerId id) {
      return contains(p->assignment.replicas, id) &&
             (context.stayed_up(id, change.tp) || context.is_waiting(id, change.tp));
    };
    const bool keep_isr = change.state.leader == kNoLeader && std::ranges::none_of(change.state.isr, can_lead);

    // The last member always stays, because an empty ISR would allow no clean election.
    for (const BrokerId id : brokers) {
      std::erase(change.recipients, id);
      const bool stays = change.state.isr.size() == 1 || (keep_isr && contains(p->assignment.replicas, id));
      if (!stays) std::erase(change.state.isr, id);
    }

    if (change.state.leader == p->leadership->leader && change.state.isr == p->leadership->isr) continue;
    // Removing the leader takes one epoch, and changes without a leader take none. The election after an outage relies
    // on this to compute the last leader's epoch.
    if (p->leadership->leader != kNoLeader) ++change.state.leader_epoch;
    change.state.controller_epoch = context.epoch;
    plan.changes.push_back(std::move(change));
  }
  return plan;
}

std::vector<ZkOp> update_ops(const std::vector<StateChange>& changes) {
  std::vector<ZkOp> ops;
  ops.reserve(changes.size());
  for (const StateChange& change : changes) {
    ops.push_back(ZkOp::set(zkpath::state(change.tp), zkdata::encode_partition_state(change.state),
                            change.state.partition_epoch));
  }
  return ops;
}

// Decides on the ISR changes that a leader proposes with AlterPartition. An accepted change keeps the leader epoch and
// has no recipients, because the leader learns the new state from the response.
IsrPlan plan_alter_partitions(const ControllerContext& context, const std::vector<IsrProposal>& proposals) {
  IsrPlan plan;
  for (const IsrProposal& proposal : proposals) {
    if (const ErrorCode code = check_epochs(context, proposal); code != ErrorCode::kNone) {
      plan.rejected[proposal.tp] = code;
      continue;
    }

    const zkdata::PartitionStateNode& current = *context.partition(proposal.tp)->leadership;
    // Check this before the partition epoch: the request may be a retry after a lost response.
    if (already_applied(proposal, current)) {
      plan.unchanged.push_back(proposal.tp);
      continue;
    }

    if (const ErrorCode code = check_isr(context, proposal, current); code != ErrorCode::kNone) {
      plan.rejected[proposal.tp] = code;
      continue;
    }

    // Accept the proposal, but leave out the followers that are gone or may have restarted since the leader saw them.
    // An ineligible follower gets here only with AlterPartition version 0, which all releases before Kafka 3.2 send.
    StateChange change{proposal.tp, current, {}};
    change.state.isr = proposal.isr;
    std::erase_if(change.state.isr, [&](BrokerId id) {
      return id != proposal.leader && (!eligible(context, id) || may_have_restarted_since(context, proposal.tp, id));
    });
    KZ_ASSERT_MSG(contains(change.state.isr, change.state.leader), "the leader is in the ISR");
    change.state.recovering = proposal.recovering;
    change.state.controller_epoch = context.epoch;
    plan.changes.push_back(std::move(change));
  }
  return plan;
}

}  // namespace kz::broker
