// Caps a configured value at the maximum that kz supports. An excessive value could exhaust memory and crash the
// broker, and a dynamic value stored in ZooKeeper would crash it again on every restart.
#pragma once
#include <string_view>

#include "core/base/log.h"

namespace kz {

// Returns min(configured, max). Logs a warning that names `key` if the value was capped.
template <class T>
T clamp_config(T max, std::string_view key, T configured) {
  if (configured <= max) return configured;
  log::Logger("kafka.server.KafkaServer")
      .warn("{}={}: {} is used, the maximum that kz supports. Lower the setting", key, configured, max);
  return max;
}

}  // namespace kz
