// Bounds for configured threads and buffers. A value that the machine cannot give would end the broker, and one that
// is kept in ZooKeeper would do so at every start.
#pragma once
#include <string_view>

#include "core/base/log.h"

namespace kz::storage {

inline constexpr int kDiskThreadsMax = 128;  // for one purpose

template <class T>
T at_most(T max, std::string_view key, T configured) {
  if (configured <= max) return configured;
  log::Logger("kafka.server.KafkaServer")
      .warn("{}={}: {} is used, the most that kz takes. Lower it", key, configured, max);
  return max;
}

}  // namespace kz::storage
