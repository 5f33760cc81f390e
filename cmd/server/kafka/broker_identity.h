// Determines a starting broker's cluster id and broker id. ZooKeeper, meta.properties and the configuration must agree.
// Source: KafkaServer.startup, getOrGenerateBrokerId @ 3.4.0.
#pragma once
#include <string>

#include "cmd/server/kafka/broker_storage.h"
#include "cmd/server/kafka/broker_zookeeper.h"
#include "core/base/failure.h"
#include "core/base/ids.h"
#include "core/base/task.h"

namespace kz::server {

// Replaces the cluster id in messages when ZooKeeper has none.
inline constexpr const char* kNoClusterId = "(none: ZooKeeper is empty)";

struct BrokerIdentity {
  std::string cluster_id;
  BrokerId id = -1;
};

// Also creates the top-level znodes. All references outlive the task.
Task<Fallible<BrokerIdentity>> resolve_identity(BrokerZooKeeper& zookeeper, BrokerStorage& storage,
                                                broker::Registration& registration, const config::KafkaConfig& config);

}  // namespace kz::server
