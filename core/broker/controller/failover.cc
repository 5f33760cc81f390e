// Controller failover: a newly elected controller loads the cluster state and resumes unfinished operations.
// Source: KafkaController.onControllerFailover, initializeControllerContext @ 3.4.0.
#include <algorithm>

#include "core/broker/controller/controller.h"
#include "core/kafka/znode/paths.h"

namespace kz::broker {

Task<> Controller::failover() {
  waits_.with([](auto& waits) { waits.clear(); });
  co_await setup_feature();
  co_await load();
  co_await load_topics();
  co_await load_states();
  co_await start_state_machines();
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
  const ZkResult existing = co_await zk_call(ZkRequest::get(zkpath::kFeature));
  if (existing.ok() && zkdata::decode_feature_enabled(existing.data) == config_.uses_features) co_return;
  const std::string expected_data = zkdata::encode_feature(config_.uses_features, config_.feature_min_levels);
  // Use a named variable: g++ 12 destroys the temporaries of a conditional expression inside co_await twice.
  ZkRequest store = existing.ok() ? ZkRequest::set(zkpath::kFeature, expected_data, existing.stat.version)
                                  : ZkRequest::create(zkpath::kFeature, expected_data);
  co_await zk_call(std::move(store));
}

Task<> Controller::load() {
  std::vector<ZkRequest> reads;
  reads.push_back(ZkRequest::children(zkpath::kBrokerIds, true));
  reads.push_back(ZkRequest::children(zkpath::kTopics, true));
  reads.push_back(ZkRequest::children(zkpath::kDeleteTopics, true));
  reads.push_back(ZkRequest::children(zkpath::kLogDirNotifications, true));
  reads.push_back(ZkRequest::children(zkpath::kIsrNotifications, true));
  reads.push_back(ZkRequest::exists(zkpath::kPreferredElection, true));
  Results r = co_await zk_batch(reads);
  // The controller cannot start without the brokers and topics. The other listings can be retried later.
  for (int tries = 1; !check_listing(r[0]) || !check_listing(r[1]); ++tries) {
    co_await back_off(tries);
    r = co_await zk_batch(reads);
  }
  for (const size_t i : {2U, 3U, 4U}) check_listing(r[i]);
  for (std::string& topic : r[1].children) context_.topics.try_emplace(std::move(topic));
  for (std::string& topic : r[2].children) context_.to_delete.insert(std::move(topic));
  // Pending notifications are obsolete, because the full state is loaded next.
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
  Results nodes = co_await zk_batch(std::move(reads));
  co_await add_topics(std::move(names), std::move(nodes));
}

Task<> Controller::load_states() {
  co_await reload_states(context_.all_partitions());
  for (const auto& [id, node] : context_.live) add_channel(node);
}

Task<> Controller::start_state_machines() {
  if (!config_.delete_topic_enable && !context_.to_delete.empty()) {
    // Topic deletion is disabled, so discard the pending requests.
    std::vector<std::string> names(context_.to_delete.begin(), context_.to_delete.end());
    context_.to_delete.clear();
    co_await delete_children(zkpath::kDeleteTopics, std::move(names));
  }
  std::erase_if(context_.to_delete, [&](const std::string& t) { return !context_.topics.contains(t); });
  // Send UpdateMetadata first: brokers need the live brokers to act on LeaderAndIsr. Include all topics, because a
  // broker that has just started serves clients from the first metadata that it receives.
  batch_.add_update_metadata(context_.live_brokers(), context_.partitions_with_leaders());
  batch_.flush();

  std::vector<PartitionReplica> offline;
  std::vector<TopicPartition> electable;
  for (auto& [name, topic] : context_.topics) {
    for (auto& [index, partition] : topic.partitions) {
      const TopicPartition tp{name, index};
      const bool deleting = context_.queued_for_deletion(name);
      for (const BrokerId id : partition.assignment.replicas) {
        const bool up = context_.replica_online(id, tp);
        partition.replicas[id] = up ? ReplicaState::kOnline : ReplicaState::kDeletionIneligible;
        if (!up) offline.push_back({tp, id});
        if (!up && deleting) context_.deletion_ineligible.insert(name);
      }
      partition.state = PartitionState::kNew;
      if (!partition.leadership) continue;
      const std::vector<BrokerId> recipients = adopt_state(tp);
      batch_.add_leader_and_isr_only(recipients, tp, false);
      if (deleting && !recipients.empty()) batch_.add_update_metadata(context_.live_brokers(), {tp});
      if (partition.state == PartitionState::kOffline) electable.push_back(tp);
    }
  }
  // The old states go first. A broker may replace the log of a deleted topic only as a follower.
  batch_.flush();
  // Clients wait for these elections. Apache Kafka first removes the failed brokers from all ISRs, which takes longer.
  co_await elect_offline_partitions(std::move(electable));
  co_await replicas_offline(std::move(offline));
  co_await trigger_online_state_change(context_.all_partitions());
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
