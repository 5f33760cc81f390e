#include "core/broker/controller/request_batch.h"

namespace kz::broker {
namespace {
constexpr LeaderEpoch kEpochDuringDelete = -2;  // LeaderAndIsr.EpochDuringDelete: always accepted
constexpr LeaderEpoch kNoEpoch = -1;

// Like map[tp]. A failover adds its partitions in ascending order, and the hint then saves the search.
template <class Value>
Value& entry_of(std::map<TopicPartition, Value>& map, const TopicPartition& tp) {
  return map.try_emplace(map.end(), tp)->second;
}
}  // namespace

BrokerInfo to_broker_info(const zkdata::BrokerNode& node) { return {node.id, node.endpoints, node.rack, node.epoch}; }

kafka::Uuid RequestBatch::id_to_send(const std::string& topic) const {
  const auto known = context_.topics.find(topic);
  return uses_topic_ids_ && known != context_.topics.end() ? known->second.id : kafka::Uuid{};
}

void RequestBatch::add_leader_and_isr(const std::vector<BrokerId>& brokers, const TopicPartition& tp, ReplicaAge age) {
  const ControllerContext::Partition* p = context_.partition(tp);
  if (!p || !p->leadership) return;
  add_leader_and_isr_only(brokers, tp, age);
  add_update_metadata(context_.live_brokers(), {tp});
}

void RequestBatch::add_leader_and_isr_only(const std::vector<BrokerId>& brokers, const TopicPartition& tp,
                                           ReplicaAge age) {
  const ControllerContext::Partition* p = context_.partition(tp);
  if (!p || !p->leadership) return;
  const kafka::Uuid topic_id = id_to_send(tp.topic);
  for (const BrokerId id : brokers) {
    if (id < 0) continue;
    LeaderAndIsrPartition& out = entry_of(leader_and_isr_[id], tp);
    const bool already_new = out.is_new;
    out.tp = tp;
    out.topic_id = topic_id;
    out.controller_epoch = p->leadership->controller_epoch;
    out.leader = p->leadership->leader;
    out.leader_epoch = p->leadership->leader_epoch;
    out.isr = p->leadership->isr;
    out.partition_epoch = p->leadership->partition_epoch;
    out.replicas = p->assignment.replicas;
    out.is_new = age == ReplicaAge::kNew || already_new;
    out.adding = p->assignment.adding;
    out.removing = p->assignment.removing;
    out.recovering = p->leadership->recovering;
    out.lossy_epoch = p->leadership->lossy_epoch;
  }
}

void RequestBatch::add_stop_replica(BrokerId broker, const TopicPartition& tp, bool delete_partition) {
  if (broker < 0) return;
  StopReplicaPartition& out = entry_of(stop_replica_[broker], tp);
  out.tp = tp;
  const ControllerContext::Partition* p = context_.partition(tp);
  if (context_.queued_for_deletion(tp.topic)) {
    out.leader_epoch = kEpochDuringDelete;
  } else {
    out.leader_epoch = p && p->leadership ? p->leadership->leader_epoch : kNoEpoch;
  }
  out.delete_partition = out.delete_partition || delete_partition;
}

void RequestBatch::add_update_metadata(const std::vector<BrokerId>& brokers,
                                       const std::vector<TopicPartition>& partitions) {
  for (const BrokerId id : brokers) {
    if (id >= 0) metadata_brokers_.insert(id);
  }
  for (const TopicPartition& tp : partitions) {
    const ControllerContext::Partition* p = context_.partition(tp);
    if (!p || !p->leadership) continue;
    const bool deleting = context_.queued_for_deletion(tp.topic);
    PartitionInfo info;
    info.leader = deleting ? kLeaderDuringDelete : p->leadership->leader;
    info.leader_epoch = deleting ? 0 : p->leadership->leader_epoch;
    info.partition_epoch = deleting ? 0 : p->leadership->partition_epoch;
    info.controller_epoch = p->leadership->controller_epoch;
    info.replicas = p->assignment.replicas;
    info.isr = p->leadership->isr;
    for (const BrokerId id : info.replicas) {
      if (!context_.replica_online(id, tp)) info.offline.push_back(id);
    }
    entry_of(metadata_, tp) = std::move(info);
  }
}

void RequestBatch::flush() {
  send_leader_and_isr();
  send_update_metadata();
  send_stop_replica();
}

std::vector<LiveLeader> RequestBatch::live_leaders(
    const std::map<TopicPartition, LeaderAndIsrPartition>& partitions) const {
  std::set<BrokerId> leaders;
  for (const auto& [tp, state] : partitions) leaders.insert(state.leader);
  std::vector<LiveLeader> out;
  for (const BrokerId id : leaders) {
    const auto node = context_.live.find(id);
    if (node == context_.live.end()) continue;
    const Endpoint* endpoint = find_endpoint(node->second.endpoints, listener_);
    if (endpoint) out.push_back({id, endpoint->host, endpoint->port});
  }
  return out;
}

void RequestBatch::send_leader_and_isr() {
  for (auto& [broker, partitions] : std::exchange(leader_and_isr_, {})) {
    const auto live = context_.live.find(broker);
    if (live == context_.live.end()) continue;
    LeaderAndIsrUpdate update;
    update.controller_id = own_id_;
    update.controller_epoch = context_.epoch;
    update.live_leaders = live_leaders(partitions);
    update.partitions.reserve(partitions.size());
    for (auto& [tp, state] : partitions) update.partitions.push_back(std::move(state));
    send_(broker, {live->second.epoch, std::move(update)});
  }
}

void RequestBatch::send_update_metadata() {
  const auto brokers = std::exchange(metadata_brokers_, {});
  auto partitions = std::exchange(metadata_, {});
  if (brokers.empty()) return;
  MetadataUpdate update;
  update.controller_id = own_id_;
  update.controller_epoch = context_.epoch;
  for (const auto& [id, node] : context_.live) update.live_brokers.push_back(to_broker_info(node));
  for (auto& [tp, info] : partitions) {
    if (update.topics.empty() || update.topics.back().name != tp.topic) {
      update.topics.push_back({tp.topic, id_to_send(tp.topic), {}});
    }
    update.topics.back().partitions.emplace_back(tp.partition, std::move(info));
  }
  for (const BrokerId broker : brokers) {
    const auto live = context_.live.find(broker);
    if (live == context_.live.end()) continue;
    if (broker == *brokers.rbegin()) return send_(broker, {live->second.epoch, std::move(update)});
    send_(broker, {live->second.epoch, update});
  }
}

void RequestBatch::send_stop_replica() {
  for (auto& [broker, partitions] : std::exchange(stop_replica_, {})) {
    const auto live = context_.live.find(broker);
    if (live == context_.live.end()) continue;
    StopReplicaUpdate update;
    update.controller_id = own_id_;
    update.controller_epoch = context_.epoch;
    for (const auto& [tp, state] : partitions) update.partitions.push_back(state);
    send_(broker, {live->second.epoch, std::move(update)});
  }
}

void RequestBatch::clear() {
  leader_and_isr_.clear();
  stop_replica_.clear();
  metadata_brokers_.clear();
  metadata_.clear();
}

}  // namespace kz::broker
