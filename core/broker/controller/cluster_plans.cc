#include "core/broker/controller/cluster_plans.h"

#include <algorithm>
#include <iterator>

namespace kz::broker {

using kafka::ErrorCode;

BrokerChanges compare_brokers(const BrokerNodes& known, const BrokerNodes& found) {
  BrokerChanges out;
  for (const auto& [id, node] : found) {
    const auto old = known.find(id);
    if (old == known.end()) {
      out.added.push_back(id);
    } else if (node.epoch > old->second.epoch) {
      out.bounced.push_back(id);
    }
  }
  for (const auto& [id, node] : known) {
    if (!found.contains(id)) out.dead.push_back(id);
  }
  return out;
}

ShutdownPlan plan_shutdown(const ControllerContext& context, BrokerId broker) {
  ShutdownPlan plan;
  for (const PartitionReplica& r : context.replicas_on({broker})) {
    const ControllerContext::Partition& p = *context.partition(r.first);
    if (p.assignment.replicas.size() < 2 || !p.leadership || context.queued_for_deletion(r.first.topic)) continue;
    if (p.leadership->leader == broker) {
      plan.led.push_back(r.first);
    } else {
      plan.followed.push_back(r);
    }
  }
  return plan;
}

RequestedElections plan_requested_elections(const ControllerContext& context, const std::vector<TopicPartition>& named,
                                            bool all, bool unclean) {
  RequestedElections out;
  std::set<TopicPartition> seen;
  for (const TopicPartition& tp : all ? context.all_partitions() : named) {
    if (!all && !seen.insert(tp).second) continue;
    const ControllerContext::Partition* p = context.partition(tp);
    const bool deleting = context.queued_for_deletion(tp.topic);
    if (!p || !p->leadership || deleting) {
      if (!all) out.rejected[tp] = deleting ? ErrorCode::kInvalidTopicException : ErrorCode::kUnknownTopicOrPartition;
      continue;
    }

    const BrokerId leader = p->leadership->leader;
    const std::vector<BrokerId>& replicas = p->assignment.replicas;
    const bool needed =
        unclean ? leader == kNoLeader || !context.live.contains(leader) : !replicas.empty() && leader != replicas[0];
    if (needed && unclean && context.postponed_failures.contains(tp)) {
      out.rejected[tp] = ErrorCode::kEligibleLeadersNotAvailable;  // it would elect a broker that does not respond
    } else if (needed) {
      out.partitions.push_back(tp);
    } else if (!all) {
      out.rejected[tp] = ErrorCode::kElectionNotNeeded;
    }
  }
  return out;
}

std::vector<TopicPartition> plan_rebalance(const ControllerContext& context, int32_t imbalance_percentage) {
  struct Load {
    size_t preferred = 0;
    size_t led_by_others = 0;
    std::vector<TopicPartition> movable;
  };
  std::map<BrokerId, Load> loads;

  // Count per broker the partitions that prefer it as leader, and how many of them it does not lead. Leadership can
  // move back only if the broker is in the ISR and online.
  for (const auto& [name, topic] : context.topics) {
    if (context.queued_for_deletion(name)) continue;
    for (const auto& [index, p] : topic.partitions) {
      if (p.assignment.replicas.empty()) continue;
      const BrokerId preferred = p.assignment.replicas[0];
      Load& load = loads[preferred];
      ++load.preferred;
      if (!p.leadership || p.leadership->leader == preferred) continue;
      ++load.led_by_others;
      const bool in_sync = std::ranges::find(p.leadership->isr, preferred) != p.leadership->isr.end();
      if (in_sync && context.replica_online(preferred, {name, index})) load.movable.push_back({name, index});
    }
  }

  std::vector<TopicPartition> out;
  for (auto& [broker, load] : loads) {
    // A broker's imbalance is the share of its preferred partitions that other brokers lead.
    const bool over = load.led_by_others * 100 > load.preferred * static_cast<size_t>(imbalance_percentage);
    if (over) std::ranges::move(load.movable, std::back_inserter(out));
  }
  return out;
}

DeletionPlan plan_deletions(const ControllerContext& context) {
  DeletionPlan plan;
  for (const std::string& topic : context.to_delete) {
    // This holds for a halted deletion too: the last confirmation can arrive after the failure that has halted it.
    if (context.all_replicas_in_state(topic, ReplicaState::kDeletionSuccessful)) {
      plan.finished.push_back(topic);
      continue;
    }

    const bool started = context.any_replica_in_state(topic, ReplicaState::kDeletionStarted);
    if (started || context.deletion_ineligible.contains(topic)) continue;
    std::ranges::move(context.replicas_in_state(topic, ReplicaState::kDeletionIneligible),
                      std::back_inserter(plan.retry));
    plan.start.push_back(topic);
  }
  return plan;
}

}  // namespace kz::broker
