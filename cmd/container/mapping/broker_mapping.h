// Maps the variables of broker images to a server.properties. Source: the start scripts of wurstmeister/kafka,
// confluentinc/cp-kafka 7.4, apache/kafka, bitnami/kafka 3.4 and debezium/kafka 2.7.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "cmd/container/mapping/mapper.h"

namespace kz::cmd::container {

// If no variable selects ZooKeeper or KRaft, the broker uses `default_zookeeper`. If that is empty too, it is a single
// node with an embedded ZooKeeper.
ServerPlan map_broker(Mapper& mapper, const std::string& default_zookeeper);

// Returns the advertised listeners with each host replaced by 0.0.0.0.
std::string listeners_of_advertised(std::string_view advertised);

// Whether a listener that the broker opens uses TLS or SASL.
bool has_secure_listener(const Settings& config);

// Returns the host:port at which the container itself reaches a PLAINTEXT listener, or "" if there is none.
std::string plaintext_address(const Settings& config);

}  // namespace kz::cmd::container
