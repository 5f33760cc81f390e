// Overflow-safe addition for values that clients and administrators set. They use Long.MaxValue to mean "forever".
#pragma once
#include <cstdint>

namespace kz {

// Returns a + b, or the nearest limit of int64_t if the sum is out of range.
constexpr int64_t saturating_add(int64_t a, int64_t b) {
  if (b > 0) return a > INT64_MAX - b ? INT64_MAX : a + b;
  return a < INT64_MIN - b ? INT64_MIN : a + b;
}

}  // namespace kz
