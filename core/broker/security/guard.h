// Which right each request needs: asked before its handler, when there is an authorizer. A guard takes out of the
// request what the sender may not do or know of, and has the answer say so (RequestContext::set_response_filter); handlers see only
// the rest. False: the request was answered as a whole. Fetch and the requests about delegation tokens ask by
// themselves, for what they are about is known only there.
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

#define X(key, name, ...) bool guard(const Access& access, kafka::name##Request& request);
KZ_KAFKA_API_TABLE(X)
#undef X

}  // namespace kz::broker
