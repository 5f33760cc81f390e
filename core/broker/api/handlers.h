// Declares one handle() overload per API. Each is defined in the file named after its API; closely related APIs share a
// file. Handlers run on the connection's reactor. A handler either responds through its context before it returns, or
// takes the context over:
// auto later = std::make_shared<RequestContext>(context.respond_later());
#pragma once
#include "core/broker/api/services.h"
#include "core/broker/broker.h"
#include "core/broker/coordinator_runtime/caller.h"
#include "core/broker/request/request_context.h"
#include "core/kafka/api.h"

namespace kz::kafka {
#define X(key, name, ...) struct name##Request;
KZ_KAFKA_API_TABLE(X)
#undef X
}  // namespace kz::kafka

namespace kz::broker {

#define X(key, name, ...) \
  void handle(const Services& services, RequestContext& context, kafka::name##Request&& request);
KZ_KAFKA_API_TABLE(X)
#undef X

// Whether the request has transactional batches, which require a transactional id and WRITE permission on it.
bool has_transactional_records(const kafka::ProduceRequest& request);

// The request's time, reactor and client, as the coordinators need them. Call it on the reactor.
inline Caller caller_of(const RequestContext& context) {
  return {context.now(), &context.reactor(), context.session().client_name()};
}

// Replaces PRODUCER_FENCED with INVALID_PRODUCER_EPOCH for clients that predate KIP-588.
inline kafka::ErrorCode fenced_error_for_client(kafka::ErrorCode code, bool supports_fenced) {
  return code == kafka::ErrorCode::kProducerFenced && !supports_fenced ? kafka::ErrorCode::kInvalidProducerEpoch : code;
}

}  // namespace kz::broker
