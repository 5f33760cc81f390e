// Overflow-safe addition for values that clients and administrators set. They use Long.MaxValue to mean "forever".
#pragma once
#include <algorithm>
#include <cstdint>

namespace kz {

// Returns a + b, or the nearest limit of int64_t if the sum is out of range.
constexpr int64_t saturating_add(int64_t a, int64_t b) {
  if (b > 0) return a > INT64_MAX - b ? INT64_MAX : a + b;
  return a < INT64_MIN - b ? INT64_MIN : a + b;
}

// The same for the limits of int32_t, the type of most timeouts.
constexpr int32_t saturating_add32(int32_t a, int32_t b) {
  return static_cast<int32_t>(std::clamp<int64_t>(int64_t{a} + b, INT32_MIN, INT32_MAX));
}

}  // namespace kz
