// The controller's channels to the live brokers. A response becomes an event, unless its controller epoch has ended.
// Source: ControllerChannelManager.scala @ 3.4.0.
// Owned by the Controller, whose thread rule applies.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "core/broker/controller/context.h"
#include "core/broker/controller/control_requests.h"
#include "core/broker/controller/controller_config.h"
#include "core/broker/controller/event_manager.h"

namespace kz::broker {

// The response to a LeaderAndIsr request, or to a StopReplica request that deletes logs.
struct ControlResponse {
  BrokerId broker = -1;
  LeadershipResult result;
  std::vector<TopicPartition> deletions;  // empty for LeaderAndIsr
};

class ControllerChannelManager {
 public:
  ControllerChannelManager(const ControllerConfig& config, const ControllerContext& context,
                           ControllerEventManager& events, BrokerChannelFactory connect,
                           std::function<Task<>(ControlResponse)> handle)
      : config_(config), context_(context), events_(events), connect_(std::move(connect)), handle_(std::move(handle)) {}

  // Replaces the broker's previous channel, if any.
  void add(const zkdata::BrokerNode& node);
  void remove(BrokerId broker) { channels_.erase(broker); }
  void clear() { channels_.clear(); }
  bool contains(BrokerId broker) const { return channels_.contains(broker); }
  BrokerChannel& at(BrokerId broker) { return *channels_.at(broker); }
  // Drops the request if the broker has no channel.
  void send(BrokerId broker, ControlRequest request);

 private:
  const ControllerConfig& config_;
  const ControllerContext& context_;
  ControllerEventManager& events_;
  const BrokerChannelFactory connect_;
  const std::function<Task<>(ControlResponse)> handle_;
  log::Logger state_log_ = config_.state_change_logger();
  std::map<BrokerId, std::unique_ptr<BrokerChannel>> channels_;
  Lifetime lifetime_;
};

}  // namespace kz::broker
