#include "core/broker/controller/channel_manager.h"

namespace kz::broker {

void ControllerChannelManager::add(const zkdata::BrokerNode& node) {
  channels_.erase(node.id);
  if (!connect_) return;
  if (auto channel = connect_(node)) channels_[node.id] = std::move(channel);
}

// RequestBatch::flush() sends each control request through this function. `handle_` is Controller::on_response().
void ControllerChannelManager::send(BrokerId broker, ControlRequest request) {
  const auto channel = channels_.find(broker);
  if (channel == channels_.end()) return;

  const bool leadership = std::holds_alternative<LeaderAndIsrUpdate>(request.body);
  std::vector<TopicPartition> deletions;
  if (const auto* stop = std::get_if<StopReplicaUpdate>(&request.body)) {
    for (const StopReplicaPartition& p : stop->partitions) {
      if (p.delete_partition) deletions.push_back(p.tp);
    }
  }

  // The response may arrive on any thread, and is moved to the controller's executor. It needs an event only if it can
  // change the controller's state: LeaderAndIsr reports offline replicas, and StopReplica confirms deletions.
  auto on_response = [this, broker, leadership, epoch = context_.epoch,
                      deletions = std::move(deletions)](LeadershipResult result) mutable {
    if (!events_.is_active() || epoch != context_.epoch) return;
    if (result.code != kafka::ErrorCode::kNone) {
      state_log_.warn("Received error {} from broker {}", kafka::error_name(result.code), broker);
    }
    if (!leadership && deletions.empty()) return;
    ControlResponse response{broker, std::move(result), std::move(deletions)};
    events_.enqueue({.key = {},
                     .run = [this, r = std::move(response)]() mutable { return handle_(std::move(r)); },
                     .needs_active = true});
  };

  channel->second->send(
      std::move(request), lifetime_.guard([this, then = std::move(on_response)](LeadershipResult result) mutable {
        events_.post([posted = std::move(then), r = std::move(result)]() mutable { posted(std::move(r)); });
      }));
}

}  // namespace kz::broker
