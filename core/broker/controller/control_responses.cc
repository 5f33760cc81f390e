// Sends control requests to brokers and handles their responses. Source:
// KafkaController.processLeaderAndIsrResponseReceived, processTopicDeletionStopReplicaResponseReceived @ 3.4.0.
#include <algorithm>

#include "core/broker/controller/controller.h"

namespace kz::broker {

void Controller::send(BrokerId broker, ControlRequest request) {
  const auto channel = channels_.find(broker);
  if (channel == channels_.end()) return;
  const bool leadership = std::holds_alternative<LeaderAndIsrUpdate>(request.body);
  std::vector<TopicPartition> deletions;
  if (const auto* stop = std::get_if<StopReplicaUpdate>(&request.body)) {
    for (const StopReplicaPartition& p : stop->partitions) {
      if (p.delete_partition) deletions.push_back(p.tp);
    }
  }
  auto on_response = [this, broker, leadership, deletions = std::move(deletions)](LeadershipResult result) mutable {
    if (result.code != kafka::ErrorCode::kNone) {
      state_log_.warn("Received error {} from broker {}", kafka::error_name(result.code), broker);
    }
    if (leadership) {
      enqueue(
          {{},
           [this, broker, r = std::move(result)]() mutable { return on_leader_and_isr_response(broker, std::move(r)); },
           true});
    } else if (!deletions.empty()) {
      enqueue({{},
               [this, broker, r = std::move(result), d = std::move(deletions)]() mutable {
                 return on_stop_replica_response(broker, std::move(r), std::move(d));
               },
               true});
    }
  };
  channel->second->send(std::move(request), [this, epoch = context_.epoch, alive = lifetime_.token(),
                                             on_response = std::move(on_response)](LeadershipResult result) mutable {
    if (alive.expired()) return;
    post([this, epoch, on_response = std::move(on_response), r = std::move(result)]() mutable {
      if (active() && epoch == context_.epoch) on_response(std::move(r));
    });
  });
}

Task<> Controller::on_leader_and_isr_response(BrokerId broker, LeadershipResult result) {
  if (result.code != kafka::ErrorCode::kNone) co_return;
  std::set<TopicPartition> offline = std::move(context_.offline_dirs[broker]);
  std::vector<PartitionReplica> fresh;
  std::vector<TopicPartition> returned;
  for (PartitionError& p : result.partitions) {
    if (p.code == kafka::ErrorCode::kNone) {
      if (offline.erase(p.tp) > 0) returned.push_back(std::move(p.tp));
    } else if (p.code == kafka::ErrorCode::kKafkaStorageError && offline.insert(p.tp).second) {
      fresh.push_back({std::move(p.tp), broker});
    }
  }
  if (offline.empty()) {
    context_.offline_dirs.erase(broker);
  } else {
    context_.offline_dirs[broker] = std::move(offline);
  }
  // A replica returns when a stalled disk has created its log. It may be the only one that can lead.
  std::vector<std::string> deleting;
  std::vector<PartitionReplica> stopped;  // by a StopReplica that has followed this request
  for (const TopicPartition& tp : returned) {
    if (context_.queued_for_deletion(tp.topic)) {
      deleting.push_back(tp.topic);
    } else if (context_.replica_state({tp, broker}) == ReplicaState::kOffline) {
      stopped.push_back({tp, broker});
    }
  }
  replicas_online(stopped);
  batch_.flush();
  if (!returned.empty()) co_await trigger_online_state_change(std::move(returned));
  co_await resume_deletion_of(std::move(deleting));
  if (fresh.empty()) co_return;
  state_log_.info("Mark {} replicas on broker {} as offline", fresh.size(), broker);
  // The state of a partition without a leader may not change, but its metadata must list the offline replica.
  std::vector<TopicPartition> leaderless;
  for (const auto& [tp, id] : fresh) {
    const ControllerContext::Partition* p = context_.partition(tp);
    if (p && p->leadership && p->leadership->leader == kNoLeader) leaderless.push_back(tp);
  }
  if (!leaderless.empty()) batch_.add_update_metadata(context_.live_brokers(), leaderless);
  co_await on_replicas_offline(fresh);
  // Outside the ISR, a replica may replace the log of a deleted topic. Its response then brings it back online.
  for (const auto& [tp, id] : fresh) {
    if (!context_.queued_for_deletion(tp.topic)) batch_.add_leader_and_isr_only({id}, tp, false);
  }
  batch_.flush();
}

Task<> Controller::on_stop_replica_response(BrokerId broker, LeadershipResult result,
                                            std::vector<TopicPartition> requested) {
  std::map<TopicPartition, kafka::ErrorCode> codes;
  for (PartitionError& p : result.partitions) codes.emplace(std::move(p.tp), p.code);
  std::vector<std::string> failed;
  for (const TopicPartition& tp : requested) {
    const auto code = codes.find(tp);
    const bool deleted =
        result.code == kafka::ErrorCode::kNone && (code == codes.end() || code->second == kafka::ErrorCode::kNone);
    const auto leftover = context_.leftover_logs.find(broker);
    if (deleted && leftover != context_.leftover_logs.end()) leftover->second.erase(tp);
    if (!context_.queued_for_deletion(tp.topic)) continue;
    context_.set_replica_state({tp, broker},
                               deleted ? ReplicaState::kDeletionSuccessful : ReplicaState::kDeletionIneligible);
    if (!deleted) failed.push_back(tp.topic);
  }
  halt_deletion(failed, "replica deletion failure");
  co_await resume_deletions();
}

}  // namespace kz::broker
