// The controller's handling of broker startup, failure and controlled shutdown, and of notifications from brokers.
// Source: KafkaController.processBrokerChange, onBrokerStartup, onBrokerFailure, doControlledShutdown,
// processLogDirEventNotification, processIsrChangeNotification @ 3.4.0.
#include <fmt/ranges.h>

#include <algorithm>

#include "core/base/completion_guard.h"
#include "core/broker/controller/controller.h"
#include "core/broker/zk/zk_reads.h"
#include "core/kafka/znode/paths.h"

namespace kz::broker {

void Controller::add_channel(const zkdata::BrokerNode& node) {
  channels_.erase(node.id);
  if (!host_.channels) return;
  if (auto channel = host_.channels(node)) channels_[node.id] = std::move(channel);
}

// Omits missing and malformed registrations. A live broker stays live if the read of its registration fails.
Task<BrokerNodes> Controller::read_brokers(std::vector<std::string> ids) {
  std::vector<ZkRequest> reads;
  for (const std::string& id : ids) reads.push_back(ZkRequest::get(std::string(zkpath::kBrokerIds) + "/" + id, true));
  const Results nodes = co_await zk_batch(std::move(reads));
  BrokerNodes out;
  for (const ZkResult& node : nodes) {
    const auto id = zkpath::broker_id_of(node.path);
    if (!id) continue;
    if (!check_read(node, zkpath::kBrokerIds, ZkWatch::kChildrenChanged) && context_.live.contains(*id)) {
      out[*id] = context_.live.at(*id);
    }
    if (!node.ok()) continue;
    auto info = zkdata::decode_broker(*id, node.data);
    if (!info) {
      log_.error("The registration of broker {} cannot be read: {}", *id, node.data);
      continue;
    }
    info->epoch = node.stat.czxid;
    out[*id] = std::move(*info);
  }
  co_return out;
}

Task<> Controller::process_broker_change() {
  const TimePoint started = executor_.clock();
  ZkResult list = co_await zk_call(ZkRequest::children(zkpath::kBrokerIds, true));
  if (!check_listing(list)) co_return;
  const BrokerNodes found = co_await read_brokers(std::move(list.children));
  const BrokerChanges changes = compare_brokers(context_.live, found);
  log_.info("Newly added brokers: {}, deleted brokers: {}, bounced brokers: {}, all live brokers: {}",
            fmt::join(changes.added, ","), fmt::join(changes.dead, ","), fmt::join(changes.bounced, ","),
            fmt::join(context_.live_brokers(), ","));
  if (changes.empty()) co_return;
  // A bounced broker has failed and started. All failures come first, so that no ISR shrinks to a broker that is gone.
  std::vector<BrokerId> failed = changes.dead, returned = changes.added;
  for (auto* ids : {&failed, &returned}) ids->insert(ids->end(), changes.bounced.begin(), changes.bounced.end());
  for (const BrokerId id : failed) {
    channels_.erase(id);
    context_.live.erase(id);
  }
  co_await on_broker_failure(std::move(failed));
  for (const BrokerId id : returned) {
    context_.live[id] = found.at(id);
    add_channel(found.at(id));
  }
  co_await on_broker_startup(std::move(returned));
  broker_changes_.record(executor_.clock() - started, executor_.clock());
}

Task<> Controller::process_broker_modified(BrokerId id) {
  const ZkResult r = co_await zk_call(ZkRequest::get(zkpath::broker(id), true));
  if (!check_read(r, zkpath::broker(id), ZkWatch::kDataChanged)) co_return;
  const auto old = context_.live.find(id);
  auto node = r.ok() ? zkdata::decode_broker(id, r.data) : fail(Errc::kNotFound);
  if (!node || old == context_.live.end() || node->endpoints == old->second.endpoints) co_return;
  node->epoch = r.stat.czxid;
  log_.info("Updated broker metadata of broker {}", id);
  old->second = std::move(*node);
  batch_.add_update_metadata(context_.live_brokers(), {});
  batch_.flush();
}

Task<> Controller::on_broker_startup(std::vector<BrokerId> brokers) {
  if (brokers.empty()) co_return;
  log_.info("New broker startup callback for {}", fmt::join(brokers, ","));
  for (const BrokerId id : brokers) context_.offline_dirs.erase(id);
  std::vector<BrokerId> others = context_.live_brokers();
  std::erase_if(others, [&](BrokerId id) { return std::ranges::find(brokers, id) != brokers.end(); });
  batch_.add_update_metadata(others, {});
  batch_.flush();
  // New brokers get the full metadata before their first LeaderAndIsr request.
  batch_.add_update_metadata(brokers, context_.partitions_with_leaders());
  batch_.flush();
  const std::vector<PartitionReplica> replicas = context_.replicas_on(brokers);
  replicas_online(replicas);
  for (const auto& [tp, id] : context_.leftovers_on(brokers)) batch_.add_stop_replica(id, tp, true);
  batch_.flush();
  co_await trigger_online_state_change(context_.all_partitions());
  co_await resume_reassignments(reassignments_to(context_, brokers));
  std::vector<std::string> deleting;
  for (const PartitionReplica& r : replicas) {
    if (context_.queued_for_deletion(r.first.topic)) deleting.push_back(r.first.topic);
  }
  co_await resume_deletion_of(std::move(deleting));
}

Task<> Controller::on_broker_failure(std::vector<BrokerId> brokers) {
  if (brokers.empty()) co_return;
  log_.info("Broker failure callback for {}", fmt::join(brokers, ","));
  for (const BrokerId id : brokers) {
    KZ_ASSERT_MSG(!context_.live.contains(id), "elections must not choose a broker that has failed");
    context_.offline_dirs.erase(id);
    context_.shutting_down.erase(id);
  }
  co_await on_replicas_offline(context_.replicas_on(brokers));
}

Task<> Controller::on_replicas_offline(std::vector<PartitionReplica> replicas) {
  std::vector<PartitionReplica> kept;
  std::vector<PartitionReplica> deleting;
  for (PartitionReplica& r : replicas) {
    (context_.queued_for_deletion(r.first.topic) ? deleting : kept).push_back(std::move(r));
  }
  std::vector<TopicPartition> leaderless = context_.partitions_with_offline_leader();
  for (const TopicPartition& tp : leaderless) context_.partition(tp)->state = PartitionState::kOffline;
  co_await trigger_online_state_change(std::move(leaderless));
  co_await replicas_offline(std::move(kept));
  // Send UpdateMetadata even if no leader changed, so that clients see that the broker is gone.
  batch_.add_update_metadata(context_.live_brokers(), {});
  batch_.flush();
  if (deleting.empty()) co_return;
  std::vector<std::string> topics;
  for (const PartitionReplica& r : deleting) {
    context_.set_replica_state(r, ReplicaState::kDeletionIneligible);
    topics.push_back(r.first.topic);
  }
  halt_deletion(topics, "replica deletion failure");
  co_await resume_deletions();
}

Task<> Controller::process_log_dir_events() {
  ZkResult list = co_await zk_call(ZkRequest::children(zkpath::kLogDirNotifications, true));
  if (!check_listing(list)) co_return;
  std::vector<ZkRequest> reads;
  for (const std::string& name : list.children) {
    reads.push_back(ZkRequest::get(std::string(zkpath::kLogDirNotifications) + "/" + name));
  }
  const Results events = co_await zk_batch(std::move(reads));
  std::vector<BrokerId> brokers;
  for (const ZkResult& event : events) {
    const auto id = event.ok() ? zkdata::decode_log_dir_event(event.data) : fail(Errc::kNotFound);
    if (id && context_.live.contains(*id)) brokers.push_back(*id);
  }
  // An unreadable notification may be about any broker.
  if (std::ranges::any_of(events, read_failed)) brokers = context_.live_brokers();
  if (!brokers.empty()) log_.info("Handling log directory failure for brokers {}", fmt::join(brokers, ","));
  // The LeaderAndIsr responses report which replicas are offline.
  replicas_online(context_.replicas_on(brokers));
  batch_.flush();
  co_await delete_children(zkpath::kLogDirNotifications, std::move(list.children));
}

Task<> Controller::process_isr_changes() {
  ZkResult list = co_await zk_call(ZkRequest::children(zkpath::kIsrNotifications, true));
  if (!check_listing(list)) co_return;
  if (list.children.empty()) co_return;  // triggered by our own deletion of the processed notifications
  std::vector<ZkRequest> reads;
  for (const std::string& name : list.children) {
    reads.push_back(ZkRequest::get(std::string(zkpath::kIsrNotifications) + "/" + name));
  }
  const Results events = co_await zk_batch(std::move(reads));
  std::set<TopicPartition> changed;
  for (const ZkResult& event : events) {
    const auto partitions = event.ok() ? zkdata::decode_partition_list(event.data) : fail(Errc::kNotFound);
    if (!partitions) continue;
    for (const TopicPartition& tp : *partitions) {
      if (context_.partition(tp)) changed.insert(tp);
    }
  }
  std::vector<TopicPartition> partitions(changed.begin(), changed.end());
  // An unreadable notification may be about any partition.
  if (std::ranges::any_of(events, read_failed)) partitions = context_.all_partitions();
  co_await reload_states(partitions);
  batch_.add_update_metadata(context_.live_brokers(), partitions);
  batch_.flush();
  co_await complete_reassignments(partitions);
  co_await delete_children(zkpath::kIsrNotifications, std::move(list.children));
}

void Controller::controlled_shutdown(BrokerId id, int64_t broker_epoch, ShutdownDone done) {
  done = guard_completion(executor_, lifetime_.token(), std::move(done), kafka::ErrorCode::kNotController, {});
  post([this, id, broker_epoch, d = std::move(done)]() mutable {
    enqueue({{}, [this, id, broker_epoch, e = std::move(d)]() mutable {
               return do_controlled_shutdown(id, broker_epoch, std::move(e));
             }});
  });
}

Task<> Controller::do_controlled_shutdown(BrokerId id, int64_t broker_epoch, ShutdownDone done) {
  const auto live = context_.live.find(id);
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  if (!active()) {
    error = kafka::ErrorCode::kNotController;
  } else if (live == context_.live.end()) {
    error = kafka::ErrorCode::kBrokerNotAvailable;
  } else if (broker_epoch != -1 && broker_epoch < live->second.epoch) {
    error = kafka::ErrorCode::kStaleBrokerEpoch;
  }
  if (error != kafka::ErrorCode::kNone) {
    post([d = std::move(done), error]() mutable { d(error, {}); });
    co_return;
  }
  log_.info("Shutting down broker {}", id);
  context_.shutting_down.insert(id);
  ShutdownPlan plan = plan_shutdown(context_, id);
  co_await elect_partitions(std::move(plan.led), ElectionKind::kControlledShutdown, false);
  co_await replicas_offline(std::move(plan.followed));
  post([d = std::move(done), remaining = plan_shutdown(context_, id).led]() mutable {
    d(kafka::ErrorCode::kNone, std::move(remaining));
  });
}

}  // namespace kz::broker
