// Sums of wall-clock times and periods that a client or an administrator has named: Long.MaxValue means for ever.
#pragma once
#include <cstdint>

namespace kz {

// `period_ms` after then, or the end of time.
constexpr int64_t saturating_add(int64_t then_ms, int64_t period_ms) {
  return period_ms > 0 && then_ms > INT64_MAX - period_ms ? INT64_MAX : then_ms + period_ms;
}

}  // namespace kz
