// The TLS and SASL variables of broker images that are not configuration keys.
// Source: the start scripts of confluentinc/cp-kafka 7.4, apache/kafka and bitnami/kafka 3.4.
#pragma once
#include <vector>

#include "cmd/container/mapping/mapper.h"
#include "core/kafka/endpoint.h"

namespace kz::cmd::container {

// `listeners` are those that the broker opens. A protection that cannot take effect is an error.
void map_broker_security(Mapper& mapper, ServerPlan& broker, const std::vector<kafka::Endpoint>& listeners);

}  // namespace kz::cmd::container
