#include "core/broker/controller/replica_state_machine.h"

#include <algorithm>

#include "core/kafka/znode/paths.h"

namespace kz::broker {

void ReplicaStateMachine::set_online(const std::vector<PartitionReplica>& replicas) {
  for (const PartitionReplica& r : replicas) {
    const ReplicaState state = context_.replica_state(r);
    const bool deleting = state == ReplicaState::kDeletionStarted || state == ReplicaState::kDeletionSuccessful;
    if (deleting) continue;
    batch_.add_leader_and_isr({r.second}, r.first, ReplicaAge::kExisting);
    context_.set_replica_state(r, ReplicaState::kOnline);
  }
}

Task<> ReplicaStateMachine::set_offline(std::vector<PartitionReplica> replicas) {
  std::vector<PartitionReplica> leaving;
  for (PartitionReplica& r : replicas) {
    const ControllerContext::Partition* p = context_.partition(r.first);
    const ReplicaState state = context_.replica_state(r);
    if (!p || state == ReplicaState::kDeletionStarted || state == ReplicaState::kDeletionSuccessful) continue;
    batch_.add_stop_replica(r.second, r.first, false);
    context_.set_replica_state(r, ReplicaState::kOffline);
    if (p->leadership) {
      leaving.push_back(std::move(r));
    } else {
      batch_.add_update_metadata(context_.live_brokers(), {r.first});
    }
  }

  // Shrink the ISRs. After a version conflict, read those partitions again and repeat the plan for them.
  PartitionErrors results;
  for (int tries = 1;; ++tries) {
    StatePlan plan = plan_isr_removal(context_, leaving);
    const std::vector<TopicPartition> stale = co_await partitions_.write_states(std::move(plan.changes), results);
    if (stale.empty()) break;
    std::erase_if(leaving, [&](const PartitionReplica& r) { return !std::ranges::binary_search(stale, r.first); });
    co_await zk_.back_off(tries);
    co_await partitions_.reload_states(stale);
  }
  batch_.flush();
}

Task<> ReplicaStateMachine::remove(std::vector<PartitionReplica> replicas) {
  if (replicas.empty()) co_return;
  co_await set_offline(replicas);
  for (const auto& [tp, id] : replicas) {
    ControllerContext::Partition* p = context_.partition(tp);
    if (p) p->replicas.erase(id);
    leftover_logs_[id].erase(tp);  // an entry of an earlier topic with this name
    // A replica that could not be removed from the ISR keeps its log, because the ISR says that it has all records.
    if (p && (!p->leadership || std::ranges::count(p->leadership->isr, id) > 0)) {
      log_.warn(
          "Keeping the log of the removed replica of {} on broker {}, which may still be in the ISR. Delete its "
          "directory by hand once {} no longer lists that broker",
          tp.text(), id, zkpath::state(tp));
      continue;
    }
    leftover_logs_[id][tp] = false;
    batch_.add_stop_replica(id, tp, true);
  }
  batch_.flush();
}

void ReplicaStateMachine::stop_leftovers(BrokerId id) {
  for (const auto& [tp, topic_deleted] : leftover_logs_[id]) {
    const ControllerContext::Partition* p = context_.partition(tp);
    const bool moved_back = p && std::ranges::count(p->assignment.replicas, id) > 0;
    if (!moved_back) batch_.add_stop_replica(id, tp, topic_deleted);
  }
}

void ReplicaStateMachine::delete_leftovers(const std::string& topic) {
  for (auto& [id, logs] : leftover_logs_) {
    for (auto it = logs.lower_bound({topic, 0}); it != logs.end() && it->first.topic == topic; ++it) {
      it->second = true;
      batch_.add_stop_replica(id, it->first, true);
    }
  }
}

}  // namespace kz::broker
