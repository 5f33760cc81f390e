// The settings of the controller and its parts.
#pragma once
#include <string>

#include "core/base/ids.h"
#include "core/base/log.h"

namespace kz::broker {

// Derived from server.properties and inter.broker.protocol.version.
struct ControllerConfig {
  BrokerId broker_id = 0;
  std::string inter_broker_listener = "PLAINTEXT";
  bool delete_topic_enable = true;
  bool auto_leader_rebalance_enable = true;
  int32_t leader_imbalance_per_broker_percentage = 10;
  int64_t leader_imbalance_check_interval_ms = 300'000;
  int64_t leader_election_wait_ms = 18'000;  // -1 for no limit
  bool uses_topic_ids = true;                // 2.8-IV0 and later
  bool uses_features = true;                 // 2.7-IV0 and later: /feature is enabled
  bool feature_min_levels = false;           // before 3.3: /feature version 1
  bool supports_recovery = true;             // 3.2-IV0 and later (KIP-704)
  bool writes_kraft_epoch = true;            // 3.4: /controller version 2

  log::Logger logger(std::string name = "kafka.controller.KafkaController") const {
    return log::Logger(std::move(name), fmt::format("Controller id={}", broker_id));
  }
  log::Logger state_change_logger() const { return logger("state.change.logger"); }
};

}  // namespace kz::broker
