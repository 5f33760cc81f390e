// A configured number within what kz can give. A value that the machine has no room for would end the broker, and one
// that is kept in ZooKeeper would do so at every start.
#pragma once
#include <string_view>

#include "core/base/log.h"

namespace kz {

// The lower one; the log names the key when that is `max`.
template <class T>
T at_most(T max, std::string_view key, T configured) {
  if (configured <= max) return configured;
  log::Logger("kafka.server.KafkaServer")
      .warn("{}={}: {} is used, the most that kz takes. Lower it", key, configured, max);
  return max;
}

}  // namespace kz
