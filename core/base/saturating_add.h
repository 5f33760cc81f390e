// Overflow-safe addition for timestamps. Clients and administrators use Long.MaxValue as a period to mean "forever".
#pragma once
#include <cstdint>

namespace kz {

// Returns then_ms + period_ms, or INT64_MAX if the sum would exceed it.
constexpr int64_t saturating_add(int64_t then_ms, int64_t period_ms) {
  return period_ms > 0 && then_ms > INT64_MAX - period_ms ? INT64_MAX : then_ms + period_ms;
}

}  // namespace kz
