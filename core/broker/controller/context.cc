#include "core/broker/controller/context.h"

#include <algorithm>
#include <utility>

#include "core/base/planted_bugs.h"

namespace kz::broker {

void ControllerContext::reset() {
  const int32_t old_epoch = epoch;
  *this = ControllerContext{};
  epoch = old_epoch;
}

ControllerContext::Partition* ControllerContext::partition(const TopicPartition& tp) {
  const auto topic = topics.find(tp.topic);
  if (topic == topics.end()) return nullptr;
  const auto it = topic->second.partitions.find(tp.partition);
  return it == topic->second.partitions.end() ? nullptr : &it->second;
}

const ControllerContext::Partition* ControllerContext::partition(const TopicPartition& tp) const {
  return const_cast<ControllerContext*>(this)->partition(tp);
}

bool ControllerContext::being_reassigned(const std::string& name) const {
  const auto topic = topics.find(name);
  return topic != topics.end() && std::ranges::any_of(topic->second.partitions, [](const auto& p) {
           return p.second.assignment.being_reassigned();
         });
}

bool ControllerContext::replica_online(BrokerId broker, const TopicPartition& tp) const {
  if (!live.contains(broker) || shutting_down.contains(broker)) return false;
  const auto dirs = offline_dirs.find(broker);
  return dirs == offline_dirs.end() || !dirs->second.contains(tp);
}

bool ControllerContext::online_since_last_write(BrokerId broker, const TopicPartition& tp, const Partition& p) const {
  if (!replica_online(broker, tp)) return false;
  if (planted_bugs.skip_restart_fence) return true;
  return live.at(broker).epoch <= p.leadership_zxid;
}

bool ControllerContext::stayed_up(BrokerId broker, const TopicPartition& tp) const {
  const Partition* p = partition(tp);
  if (!p || !p->leadership) return false;
  if (p->assignment.replicas.size() == 1 && p->leadership->lost.empty()) return replica_online(broker, tp);
  return p->leadership->leader != kNoLeader && online_since_last_write(broker, tp, *p);
}

bool ControllerContext::is_waiting(BrokerId broker, const TopicPartition& tp) const {
  const Partition* p = partition(tp);
  return p && p->leadership && p->leadership->wait_until_ms && online_since_last_write(broker, tp, *p);
}

std::vector<BrokerId> ControllerContext::restarted_members(const TopicPartition& tp) const {
  const Partition& p = *partition(tp);
  const zkdata::PartitionStateNode& state = p.leadership.value();
  if (state.leader == kNoLeader || p.assignment.replicas.size() == 1) return {};
  std::vector<BrokerId> out;
  for (const BrokerId id : state.isr) {
    if (replica_online(id, tp) && !online_since_last_write(id, tp, p)) out.push_back(id);
  }
  return out;
}

bool ControllerContext::has_only_unconfirmed_survivors(const TopicPartition& tp,
                                                       const std::vector<BrokerId>& returning) const {
  bool has_survivor = false;
  for (const BrokerId id : partition(tp)->leadership->isr) {
    if (std::ranges::count(returning, id) > 0) return false;
    if (!live.contains(id)) continue;
    // A member that has restarted, or is shutting down, is handled as usual.
    if (!unconfirmed.contains(id) || !(stayed_up(id, tp) || is_waiting(id, tp))) return false;
    has_survivor = true;
  }
  return has_survivor;
}

std::vector<PartitionReplica> ControllerContext::postpone_failures(std::vector<PartitionReplica> failed,
                                                                   const std::vector<BrokerId>& returning) {
  for (const auto& [tp, ids] : std::exchange(postponed_failures, {})) {
    for (const BrokerId id : ids) failed.push_back({tp, id});
  }

  std::vector<PartitionReplica> due;
  for (PartitionReplica& replica : failed) {
    const auto& [tp, id] = replica;
    const Partition* p = partition(tp);
    const bool in_isr = p && p->leadership && std::ranges::count(p->leadership->isr, id) > 0;
    if (in_isr && !queued_for_deletion(tp.topic) && has_only_unconfirmed_survivors(tp, returning)) {
      postponed_failures[tp].push_back(id);
    } else {
      due.push_back(std::move(replica));
    }
  }
  return due;
}

std::vector<BrokerId> ControllerContext::live_brokers() const {
  std::vector<BrokerId> out;
  for (const auto& [id, node] : live) out.push_back(id);
  return out;
}

std::vector<TopicPartition> ControllerContext::all_partitions() const {
  std::vector<TopicPartition> out;
  for (const auto& [name, topic] : topics) {
    for (const auto& [index, partition] : topic.partitions) out.push_back({name, index});
  }
  return out;
}

std::vector<TopicPartition> ControllerContext::partitions_of(const std::string& name) const {
  std::vector<TopicPartition> out;
  const auto topic = topics.find(name);
  if (topic == topics.end()) return out;
  for (const auto& [index, partition] : topic->second.partitions) out.push_back({name, index});
  return out;
}

std::vector<TopicPartition> ControllerContext::partitions_with_leaders() const {
  std::vector<TopicPartition> out;
  for (const auto& [name, topic] : topics) {
    if (queued_for_deletion(name)) continue;
    for (const auto& [index, partition] : topic.partitions) {
      if (partition.leadership) out.push_back({name, index});
    }
  }
  return out;
}

std::vector<TopicPartition> ControllerContext::partitions_with_offline_leader() const {
  std::vector<TopicPartition> out;
  for (const TopicPartition& tp : partitions_with_leaders()) {
    if (!replica_online(partition(tp)->leadership->leader, tp)) out.push_back(tp);
  }
  return out;
}

std::vector<PartitionReplica> ControllerContext::replicas_on(const std::vector<BrokerId>& brokers) const {
  std::vector<PartitionReplica> out;
  for (const auto& [name, topic] : topics) {
    for (const auto& [index, partition] : topic.partitions) {
      for (const BrokerId id : partition.assignment.replicas) {
        if (std::ranges::find(brokers, id) != brokers.end()) out.push_back({{name, index}, id});
      }
    }
  }
  return out;
}

std::vector<PartitionReplica> ControllerContext::replicas_of(const std::string& name) const {
  std::vector<PartitionReplica> out;
  const auto topic = topics.find(name);
  if (topic == topics.end()) return out;
  for (const auto& [index, partition] : topic->second.partitions) {
    for (const BrokerId id : partition.assignment.replicas) out.push_back({{name, index}, id});
  }
  return out;
}

std::vector<PartitionReplica> ControllerContext::replicas_in_state(const std::string& topic, ReplicaState state) const {
  std::vector<PartitionReplica> out = replicas_of(topic);
  std::erase_if(out, [&](const PartitionReplica& r) { return replica_state(r) != state; });
  return out;
}

bool ControllerContext::any_replica_in_state(const std::string& topic, ReplicaState state) const {
  return std::ranges::any_of(replicas_of(topic), [&](const auto& r) { return replica_state(r) == state; });
}

bool ControllerContext::all_replicas_in_state(const std::string& topic, ReplicaState state) const {
  return std::ranges::all_of(replicas_of(topic), [&](const auto& r) { return replica_state(r) == state; });
}

ReplicaState ControllerContext::replica_state(const PartitionReplica& replica) const {
  const Partition* p = partition(replica.first);
  if (!p) return ReplicaState::kNonExistent;
  const auto it = p->replicas.find(replica.second);
  return it == p->replicas.end() ? ReplicaState::kNonExistent : it->second;
}

void ControllerContext::set_replica_state(const PartitionReplica& replica, ReplicaState state) {
  if (Partition* p = partition(replica.first)) p->replicas[replica.second] = state;
}

void ControllerContext::remove_topic(const std::string& topic) {
  if (const auto it = topics.find(topic); it != topics.end()) {
    topic_names.erase(it->second.id);
    topics.erase(it);
  }
  to_delete.erase(topic);
  deletion_started.erase(topic);
  deletion_ineligible.erase(topic);
  for (auto& [broker, partitions] : offline_dirs) {
    std::erase_if(partitions, [&](const TopicPartition& tp) { return tp.topic == topic; });
  }
}

}  // namespace kz::broker
