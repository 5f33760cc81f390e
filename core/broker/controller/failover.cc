// What a broker does when it becomes the controller: zk-layout's failover sequence.
// Source: KafkaController.onControllerFailover, initializeControllerContext @ 3.4.0.
#include <algorithm>

#include "core/broker/controller/controller.h"
#include "core/broker/zk/paths.h"

namespace kz::broker {

Task<> Controller::failover() {
  co_await setup_feature();
  co_await load();
  co_await load_topics();
  co_await load_states();
  co_await start_machines();
  co_await resume_reassignments(reassignments_to(context_, std::nullopt));
  co_await process_reassignment_node();
  co_await resume_deletions();
  co_await process_preferred_election();
  log_.info("Ready to serve as the new controller with epoch {}", context_.epoch);
  ready_.store(true, std::memory_order_release);
  post([this] {
    if (active() && host_.on_active_changed) host_.on_active_changed(true);
  });
  if (config_.auto_leader_rebalance_enable) schedule_rebalance(ms(5000));
}

Task<> Controller::setup_feature() {
  const ZkResult there = co_await ask_one(ZkRequest::get(zkpath::kFeature));
  if (there.ok() && decode_feature_enabled(there.data) == config_.uses_features) co_return;
  const std::string wanted = encode_feature(config_.uses_features, config_.feature_min_levels);
  // Named first: g++ 12 destroys the temporaries of a condition inside a co_await twice.
  ZkRequest store = there.ok() ? ZkRequest::set(zkpath::kFeature, wanted, there.stat.version)
                               : ZkRequest::create(zkpath::kFeature, wanted);
  co_await ask_one(std::move(store));
}

Task<> Controller::load() {
  std::vector<ZkRequest> reads;
  reads.push_back(ZkRequest::children(zkpath::kBrokerIds, true));
  reads.push_back(ZkRequest::children(zkpath::kTopics, true));
  reads.push_back(ZkRequest::children(zkpath::kDeleteTopics, true));
  reads.push_back(ZkRequest::children(zkpath::kLogDirNotifications, true));
  reads.push_back(ZkRequest::children(zkpath::kIsrNotifications, true));
  reads.push_back(ZkRequest::exists(zkpath::kPreferredElection, true));
  Results r = co_await ask(reads);
  // Without brokers and topics nothing can be decided; the rest can follow.
  for (int tries = 1; !check_listing(r[0]) || !check_listing(r[1]); ++tries) {
    co_await back_off(tries);
    r = co_await ask(reads);
  }
  for (const size_t i : {2U, 3U, 4U}) check_listing(r[i]);
  for (std::string& topic : r[1].children) context_.topics.try_emplace(std::move(topic));
  for (std::string& topic : r[2].children) context_.to_delete.insert(std::move(topic));
  // What they told is part of what is read now.
  co_await delete_children(zkpath::kLogDirNotifications, std::move(r[3].children));
  co_await delete_children(zkpath::kIsrNotifications, std::move(r[4].children));
  context_.live = co_await read_brokers(std::move(r[0].children));
}

Task<> Controller::load_topics() {
  std::vector<ZkRequest> reads;
  std::vector<std::string> names;
  for (const auto& [name, topic] : context_.topics) {
    names.push_back(name);
    reads.push_back(ZkRequest::get(zkpath::topic(name), true));
  }
  Results nodes = co_await ask(std::move(reads));
  co_await take_topics(std::move(names), std::move(nodes));
}

Task<> Controller::load_states() {
  co_await reread(context_.all_partitions());
  for (const auto& [id, node] : context_.live) add_channel(node);
}

Task<> Controller::start_machines() {
  if (!config_.delete_topic_enable && !context_.to_delete.empty()) {
    // Requests to delete are thrown away; nobody waits for them.
    std::vector<std::string> names(context_.to_delete.begin(), context_.to_delete.end());
    context_.to_delete.clear();
    co_await delete_children(zkpath::kDeleteTopics, std::move(names));
  }
  std::erase_if(context_.to_delete, [&](const std::string& t) { return !context_.topics.contains(t); });
  // Brokers learn who is alive before anything else, so that they can act on what follows; and with it of all topics:
  // one that has just started answers its clients from what it is told first.
  batch_.add_update_metadata(context_.live_brokers(), context_.partitions_with_leaders());
  batch_.flush();

  std::vector<PartitionReplica> online;
  std::vector<PartitionReplica> offline;
  for (auto& [name, topic] : context_.topics) {
    for (auto& [index, partition] : topic.partitions) {
      const TopicPartition tp{name, index};
      for (const BrokerId id : partition.assignment.replicas) {
        const bool up = context_.replica_online(id, tp);
        partition.replicas[id] = up ? ReplicaState::kOnline : ReplicaState::kDeletionIneligible;
        (up ? online : offline).push_back({tp, id});
        if (!up && context_.queued_for_deletion(name)) context_.deletion_ineligible.insert(name);
      }
      if (!partition.leadership) {
        partition.state = PartitionState::kNew;
      } else {
        partition.state = context_.replica_online(partition.leadership->leader, tp) ? PartitionState::kOnline
                                                                                    : PartitionState::kOffline;
      }
    }
  }
  replicas_online(online);
  batch_.flush();
  co_await replicas_offline(std::move(offline));
  co_await trigger_online_of(context_.all_partitions());
}

Task<> Controller::delete_children(const char* parent, std::vector<std::string> names) {
  std::vector<ZkOp> ops;
  for (const std::string& name : names) ops.push_back(ZkOp::remove(std::string(parent) + "/" + name));
  co_await write(std::move(ops));
}

void Controller::schedule_rebalance(Duration delay) {
  executor_.cancel(rebalance_timer_);
  rebalance_timer_ = executor_.after(delay, [this] {
    rebalance_timer_ = 0;
    enqueue({"rebalance", [this] { return auto_rebalance(); }, true});
  });
}

Task<> Controller::auto_rebalance() {
  schedule_rebalance(ms(config_.leader_imbalance_check_interval_ms));
  co_await elect_partitions(plan_rebalance(context_, config_.leader_imbalance_per_broker_percentage),
                            ElectionKind::kPreferred, false);
}

}  // namespace kz::broker
