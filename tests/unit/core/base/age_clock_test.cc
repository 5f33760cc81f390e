#include "core/base/age_clock.h"

#include <doctest/doctest.h>

namespace kz {
namespace {

constexpr int64_t kMinute = 60'000;
constexpr int64_t kDay = 24 * 60 * kMinute;

struct AgeClockFixture {
  // Advances time by `passed_ms`, steps the wall clock by `set_ms`, and reads the AgeClock.
  AgeClock::Reading after(int64_t passed_ms, int64_t set_ms = 0) {
    now.mono = now.mono + ms(passed_ms);
    now.wall_ms += passed_ms + set_ms;
    return clock.read(now);
  }
  AgeClock clock;
  Now now{TimePoint{1'000'000'000}, 1'700'000'000'000};
};

TEST_CASE("a forward jump of the wall clock is ignored for an hour") {
  AgeClockFixture m;
  CHECK(m.after(0).now.wall_ms == m.now.wall_ms);
  const auto steady = m.after(5 * kMinute, 900);  // a small, routine clock correction
  CHECK(steady.jumped_ms == 0);
  CHECK(steady.now.wall_ms == m.now.wall_ms);
  const auto jumped = m.after(5 * kMinute, 30 * kDay);
  CHECK(jumped.jumped_ms == 30 * kDay);
  CHECK(jumped.now.wall_ms == m.now.wall_ms - 30 * kDay);
  const auto later = m.after(59 * kMinute);
  CHECK(later.jumped_ms == 0);
  CHECK(later.now.wall_ms == m.now.wall_ms - 30 * kDay);
  CHECK(m.after(kMinute).now.wall_ms == m.now.wall_ms);
}

TEST_CASE("a backward jump of the wall clock takes effect immediately") {
  AgeClockFixture m;
  m.after(0);
  m.after(kMinute, kDay);
  const auto right = m.after(kMinute, -kDay);
  CHECK(right.jumped_ms == -kDay);
  CHECK(right.now.wall_ms == m.now.wall_ms);
  const auto back = m.after(kMinute, -kDay);
  CHECK(back.jumped_ms == -kDay);
  CHECK(back.now.wall_ms == m.now.wall_ms);
}

}  // namespace
}  // namespace kz
