#include "core/broker/controller/reassignment_plans.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "core/kafka/znode/paths.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

bool among(const std::vector<BrokerId>& brokers, BrokerId id) {
  return std::ranges::find(brokers, id) != brokers.end();
}

// Formats a list as Kafka's error messages do.
std::string scala_buffer(const std::vector<BrokerId>& ids) {
  return fmt::format("ArrayBuffer({})", fmt::join(ids, ", "));
}

ApiError invalid_replicas(std::string text) { return {ErrorCode::kInvalidReplicaAssignment, std::move(text)}; }

ApiError check_list(const std::vector<BrokerId>& replicas) {
  if (replicas.empty()) return invalid_replicas("Empty replica list specified in partition reassignment.");
  if (std::set<BrokerId>(replicas.begin(), replicas.end()).size() != replicas.size()) {
    return invalid_replicas("Duplicate replica ids in partition reassignment replica list: " + scala_buffer(replicas));
  }
  if (std::ranges::any_of(replicas, [](BrokerId id) { return id < 0; })) {
    return invalid_replicas("Invalid broker id in replica list: " + scala_buffer(replicas));
  }
  return {};
}

ApiError check_isr_remains(const ControllerContext::Partition& p, const TopicPartition& tp,
                           const zkdata::ReplicaAssignment& next) {
  // The new assignment must keep an ISR member, or the partition would need an unclean election.
  const std::vector<BrokerId>& isr = p.leadership.value().isr;
  // While the partition waits for replicas after an outage, it must keep them all: until the logs are compared, any
  // replica may be the only one that has the newest records.
  const bool may_lose = p.leadership->wait_until_ms && !zkdata::without(p.assignment.replicas, next.replicas).empty();
  if (!may_lose && std::ranges::any_of(isr, [&](BrokerId id) { return among(next.replicas, id); })) return {};
  return invalid_replicas(
      fmt::format("Unable to revert partition assignment for {}:{} because it would require an unclean leader "
                  "election.",
                  tp.topic, tp.partition));
}

ApiError check_next(const ControllerContext& context, const TopicPartition& tp, const zkdata::ReplicaAssignment& next,
                    bool only_live) {
  if (only_live && std::ranges::any_of(next.adding, [&](BrokerId id) { return !context.live.contains(id); })) {
    return invalid_replicas(
        fmt::format("Replica assignment has brokers that are not alive. Replica list: {}, live broker list: Set({})",
                    scala_buffer(next.adding), fmt::join(context.live_brokers(), ", ")));
  }

  const ControllerContext::Partition* p = context.partition(tp);
  if (!p || context.queued_for_deletion(tp.topic))
    return {ErrorCode::kUnknownTopicOrPartition, "The partition does not exist."};
  return p->leadership ? check_isr_remains(*p, tp, next) : ApiError{};
}

}  // namespace

zkdata::ReplicaAssignment reassigned(const zkdata::ReplicaAssignment& current, const std::vector<BrokerId>& target) {
  const std::vector<BrokerId> origin = current.origin();
  zkdata::ReplicaAssignment next;
  next.replicas = target;
  std::ranges::copy(zkdata::without(origin, target), std::back_inserter(next.replicas));
  next.adding = zkdata::without(target, origin);
  next.removing = zkdata::without(origin, target);
  return next;
}

ReassignmentPlan plan_reassignments(const ControllerContext& context, const ReassignmentTargets& targets,
                                    bool only_live) {
  ReassignmentPlan plan;
  for (const auto& [tp, replicas] : targets) {
    const ControllerContext::Partition* p = context.partition(tp);
    const zkdata::ReplicaAssignment current = p ? p->assignment : zkdata::ReplicaAssignment{};
    if (!replicas && !current.being_reassigned()) {
      plan.rejected[tp] = {ErrorCode::kNoReassignmentInProgress,
                           std::string(kafka::error_message(ErrorCode::kNoReassignmentInProgress))};
      continue;
    }

    // A cancellation is a reassignment back to the original replicas.
    const std::vector<BrokerId> target = replicas ? *replicas : current.origin();
    ApiError error = check_list(target);
    zkdata::ReplicaAssignment next = reassigned(current, target);
    if (error.ok()) error = check_next(context, tp, next, only_live);
    if (error.ok()) {
      plan.next[tp] = std::move(next);
    } else {
      plan.rejected[tp] = std::move(error);
    }
  }
  return plan;
}

std::vector<PartitionReplica> plan_dropped_replicas(const ControllerContext& context,
                                                    const PartitionAssignments& next) {
  std::vector<PartitionReplica> out;
  for (const auto& [tp, assignment] : next) {
    const ControllerContext::Partition* p = context.partition(tp);
    if (!p) continue;
    for (const BrokerId id : zkdata::without(p->assignment.replicas, assignment.replicas)) out.push_back({tp, id});
  }
  return out;
}

ReassignmentErrors check_dropped_replicas(const ControllerContext& context, const PartitionAssignments& next) {
  ReassignmentErrors rejected;
  for (const auto& [tp, id] : plan_dropped_replicas(context, next)) {
    const ControllerContext::Partition& p = *context.partition(tp);
    if (p.leadership) {
      if (ApiError error = check_isr_remains(p, tp, next.at(tp)); !error.ok()) rejected[tp] = std::move(error);
    } else if (context.replica_online(id, tp)) {
      rejected[tp] = {ErrorCode::kUnknownServerError,
                      fmt::format("Broker {} may be the only in-sync replica of {}, whose state cannot be read. Check "
                                  "{} and the controller's log.",
                                  id, tp.text(), zkpath::state(tp))};
    }
  }
  return rejected;
}

std::vector<PartitionReplica> stale_isr_members(const ControllerContext& context, const PartitionAssignments& next) {
  std::vector<PartitionReplica> out;
  for (const auto& [tp, assignment] : next) {
    const ControllerContext::Partition* p = context.partition(tp);
    if (!p || !p->leadership) continue;
    // If no assigned replica is in the ISR, only the former ones have all records. Adding them is the way to recover.
    const std::vector<BrokerId>& isr = p->leadership->isr;
    if (std::ranges::none_of(isr, [&](BrokerId id) { return among(p->assignment.replicas, id); })) continue;

    for (const BrokerId id : zkdata::without(assignment.replicas, p->assignment.replicas)) {
      if (among(isr, id)) out.push_back({tp, id});
    }
  }
  return out;
}

std::vector<PartitionReplica> dropped_leaders(const ControllerContext& context) {
  std::vector<PartitionReplica> out;
  for (const auto& [name, topic] : context.topics) {
    if (context.queued_for_deletion(name)) continue;
    for (const auto& [index, p] : topic.partitions) {
      const BrokerId leader = p.leadership ? p.leadership->leader : kNoLeader;
      if (leader < 0 || among(p.assignment.replicas, leader)) continue;
      const TopicPartition tp{name, index};
      const auto can_lead = [&, &isr = p.leadership->isr](BrokerId id) {
        return among(isr, id) && context.stayed_up(id, tp);
      };
      if (std::ranges::any_of(p.assignment.replicas, can_lead)) out.push_back({tp, leader});
    }
  }
  return out;
}

bool reassignment_complete(const ControllerContext& context, const TopicPartition& tp) {
  const ControllerContext::Partition* p = context.partition(tp);
  if (!p) return false;
  if (!p->assignment.being_reassigned()) return true;
  if (!p->leadership || p->leadership->leader == kNoLeader) return false;
  const std::vector<BrokerId> target = p->assignment.target();
  return std::ranges::all_of(target, [&](BrokerId id) { return among(p->leadership->isr, id); }) &&
         std::ranges::any_of(target, [&](BrokerId id) { return context.replica_online(id, tp); });
}

std::vector<TopicPartition> reassignments_to(const ControllerContext& context,
                                             const std::optional<std::vector<BrokerId>>& brokers) {
  std::vector<TopicPartition> out;
  for (const auto& [name, topic] : context.topics) {
    if (context.queued_for_deletion(name)) continue;
    for (const auto& [index, p] : topic.partitions) {
      if (!p.assignment.being_reassigned()) continue;
      const bool concerned =
          !brokers || std::ranges::any_of(p.assignment.target(), [&](BrokerId id) { return among(*brokers, id); });
      if (concerned) out.push_back({name, index});
    }
  }
  return out;
}

std::vector<StateChange> plan_new_epochs(const ControllerContext& context,
                                         const std::vector<TopicPartition>& partitions) {
  std::vector<StateChange> out;
  for (const TopicPartition& tp : partitions) {
    const ControllerContext::Partition* p = context.partition(tp);
    if (!p || !p->leadership || p->leadership->controller_epoch > context.epoch) continue;
    StateChange change{tp, *p->leadership, p->assignment.replicas};
    if (change.state.leader != kNoLeader) ++change.state.leader_epoch;  // as in plan_isr_removal()
    change.state.controller_epoch = context.epoch;
    out.push_back(std::move(change));
  }
  return out;
}

ReassignmentTargets plan_listed(const ControllerContext& context, const ListedReplicas& listed) {
  ReassignmentTargets out;
  for (const auto& [tp, replicas] : listed) {
    const ControllerContext::Partition* p = context.partition(tp);
    const bool in_progress = p && p->assignment.being_reassigned() && p->assignment.target() == replicas;
    if (!in_progress) out[tp] = replicas;
  }
  return out;
}

ListedReplicas plan_unlisting(const ControllerContext& context, ListedReplicas listed,
                              const std::vector<TopicPartition>& partitions, UnlistReason reason) {
  for (const TopicPartition& tp : partitions) {
    const auto entry = listed.find(tp);
    if (entry == listed.end()) continue;
    const ControllerContext::Partition* p = context.partition(tp);
    // An entry that differs from the completed assignment is a new request that has not been processed yet.
    if (reason == UnlistReason::kObsolete || !p || p->assignment.replicas == entry->second) listed.erase(entry);
  }
  return listed;
}

}  // namespace kz::broker
