// How the agent connects to brokers whose listeners the operator defines: on the inter-broker listener, with the
// credentials of its own broker.
#pragma once
#include "cmd/deploy/agent/handlers.h"
#include "cmd/deploy/system/account.h"

namespace kz::deploy {

struct KafkaAccess {
  Settings properties{};  // of a Kafka client; they may contain secrets
  // The user who chose the paths in the properties. The client must be created with that user's permissions. The
  // default stands for the agent's own.
  Account reader{};
};

// Returns the security settings; none if the host has no broker yet. Call it on the agent's main thread.
Fallible<KafkaAccess> inter_broker_access(const AgentSession& session);

}  // namespace kz::deploy
