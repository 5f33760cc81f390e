// The time of day, for what is written down. Servers take theirs from the reactor.
#pragma once
#include <chrono>
#include <cstdint>

namespace kz {

// Since the Unix epoch.
inline int64_t wall_ms() {
  using namespace std::chrono;
  return duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
}

}  // namespace kz
