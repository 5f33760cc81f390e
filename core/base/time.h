// Time types. Code in core/ never reads a clock; callers pass the time in. Timeouts use the monotonic clock. Wall-clock
// milliseconds are used only as data, such as timestamps in records and znodes.
#pragma once
#include <chrono>
#include <cstdint>

namespace kz {

using Duration = std::chrono::nanoseconds;

// A point on the monotonic clock (steady_clock in production, virtual time in the simulator).
struct TimePoint {
  int64_t ns = 0;
  friend auto operator<=>(TimePoint, TimePoint) = default;
  friend TimePoint operator+(TimePoint t, Duration d) { return {t.ns + d.count()}; }
  friend Duration operator-(TimePoint a, TimePoint b) { return Duration{a.ns - b.ns}; }
  static constexpr TimePoint max() { return {INT64_MAX}; }
};

// Converts milliseconds to a Duration, clamped to +/- 20 years. Users configure Long.MaxValue for "never", and a dozen
// clamped values can still be added without overflow.
constexpr Duration ms(int64_t n) {
  constexpr int64_t kNever = int64_t{20} * 365 * 24 * 3600 * 1000;
  return std::chrono::milliseconds{n > kNever ? kNever : n < -kNever ? -kNever : n};
}

// The monotonic and wall-clock time, read once per event by the executor.
struct Now {
  TimePoint mono;
  int64_t wall_ms = 0;  // since the Unix epoch
};

}  // namespace kz
