// Computes the number of network threads from num.network.threads.
#pragma once
#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace kz::config {

// Caps the configured count at the number of cores. kz's network threads never block, so additional threads would only
// add context switches. `cores` is 0 if unknown.
inline size_t network_threads(int64_t configured, unsigned cores) {
  return std::min(static_cast<size_t>(configured), static_cast<size_t>(std::max(1U, cores)));
}

}  // namespace kz::config
