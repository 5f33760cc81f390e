// Per-request authorization. If an authorizer is configured, authorize() runs before the request's handler. It removes
// the unauthorized resources from the request and adds their errors to the response
// (RequestContext::set_response_filter), so the handler sees only authorized resources. It returns false if it has
// already sent a response for the whole request. Fetch and the delegation token requests are authorized in their
// handlers, where the resources are resolved.
// Source: KafkaApis.scala, AclApis.scala, the getErrorResponse of each request @ 3.4.0.
#pragma once
#include "core/kafka/api.h"

namespace kz::kafka {
#define X(key, name, ...) struct name##Request;
KZ_KAFKA_API_TABLE(X)
#undef X
}  // namespace kz::kafka

namespace kz::broker {

class Access;

#define X(key, name, ...) bool authorize(const Access& access, kafka::name##Request& request);
KZ_KAFKA_API_TABLE(X)
#undef X

}  // namespace kz::broker
