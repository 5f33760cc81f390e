// Finds the coordinator of a group or a transactional ID, and hides the differences between FindCoordinator versions.
#pragma once
#include <functional>
#include <string>

#include "core/client/kafka_client.h"
#include "core/kafka/message/find_coordinator.h"

namespace kz::client {

struct Coordinator {
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message;  // the broker's error message, if any
  ClusterNode node;
};

// Sends the request to `node` and calls `done` once. Transport errors are those of BrokerConnections.
void find_coordinator(KafkaClient& client, BrokerId node, kafka::CoordinatorType type, std::string key,
                      SendOptions options, std::move_only_function<void(Result<Coordinator>)> done);

}  // namespace kz::client
