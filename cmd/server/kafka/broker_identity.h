// Who a starting broker is: what ZooKeeper, the log directories and the configuration say must agree.
// Source: KafkaServer.startup, getOrGenerateBrokerId @ 3.4.0.
#pragma once
#include <expected>
#include <string>

#include "cmd/server/kafka/broker_storage.h"
#include "cmd/server/kafka/broker_zookeeper.h"
#include "core/base/ids.h"
#include "core/base/task.h"

namespace kz::server {

// Stands for the cluster id in messages when ZooKeeper has none.
inline constexpr const char* kNoClusterId = "(none: ZooKeeper is empty)";

struct BrokerIdentity {
  std::string cluster_id;
  BrokerId id = -1;
};

// Makes ZooKeeper's top level nodes, too. All outlive the task; the error is for the user.
Task<std::expected<BrokerIdentity, std::string>> agree_on_identity(BrokerZooKeeper& zookeeper, BrokerStorage& storage,
                                                                   broker::Registration& registration,
                                                                   const broker::KafkaConfig& config);

}  // namespace kz::server
