// How the agent of a host connects to Kafka. All handlers get their connections from here.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "cmd/deploy/agent/handlers.h"
#include "cmd/kafka_client/client_session.h"

namespace kz::deploy {

// Creates a client with these properties, including bootstrap.servers. It connects with its first request.
Fallible<std::unique_ptr<cmd::AdminSession>> open_admin_session(Settings properties);

// Connects to the controller, or else to the best-informed broker. Blocks, and fails with kUnavailable if no broker
// responds within a few seconds. timeout_ms limits each later request. Call it on the agent's main thread.
Fallible<std::unique_ptr<cmd::AdminSession>> connect_to_kafka(const AgentSession& session, int32_t timeout_ms = 5000);

// `action` is a phrase such as "read the metadata". A timeout or a failed TLS handshake becomes kUnavailable.
std::unexpected<Failure> kafka_failure(const std::string& action, const admin::AdminError& error);

template <class T>
Fallible<T> to_outcome(const std::string& action, admin::AdminResult<T> result) {
  if (!result) return kafka_failure(action, result.error());
  if constexpr (std::is_void_v<T>) {
    return {};
  } else {
    return std::move(*result);
  }
}

}  // namespace kz::deploy
