// Determines the broker id at startup. Source: KafkaServer.getOrGenerateBrokerId @ 3.4.0.
#pragma once
#include <optional>
#include <string>

#include "core/base/failure.h"
#include "core/base/ids.h"
#include "core/broker/config_types.h"
#include "core/config/kafka_config.h"

namespace kz::broker {

// `stored` is the id from meta.properties, or negative if there is none. Returns nullopt if the id must be generated in
// ZooKeeper.
inline Fallible<std::optional<BrokerId>> known_broker_id(BrokerId stored, const KafkaConfig& config) {
  if (stored >= 0) return stored;
  if (config.broker_id >= 0) return config.broker_id;
  if (config.broker_id_generation_enable) return std::nullopt;
  return failure("broker.id is -1 and broker.id.generation.enable is false");
}

}  // namespace kz::broker
