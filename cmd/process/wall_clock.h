// Wall-clock time for timestamps in tools. Servers use the reactor's clock instead.
#pragma once
#include <chrono>
#include <cstdint>

namespace kz {

// Milliseconds since the Unix epoch.
inline int64_t wall_ms() {
  using namespace std::chrono;
  return duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
}

}  // namespace kz
