#include "core/base/backoff.h"

#include <doctest/doctest.h>

namespace kz {
namespace {

TEST_CASE("a backoff doubles up to its maximum") {
  constexpr ExponentialBackoff backoff{.initial = ms(50), .max = ms(1000)};
  int64_t attempts = 0;
  Duration previous{};
  for (const int64_t expected_ms : {50, 100, 200, 400, 800, 1000, 1000}) {
    CHECK(backoff.delay(attempts++) == ms(expected_ms));
    previous = backoff.next(previous);
    CHECK(previous == ms(expected_ms));
  }
}

TEST_CASE("a backoff does not overflow") {
  // With controlled.shutdown.max.retries=100, the shift `100 << attempts` overflowed from attempt 57.
  constexpr ExponentialBackoff shutdown{.initial = ms(100), .max = ms(5000)};
  for (const int64_t attempts : {57, 62, 64, 100, INT32_MAX}) CHECK(shutdown.delay(attempts) == ms(5000));
  constexpr ExponentialBackoff unbounded{.initial = Duration{3}, .max = Duration::max()};
  static_assert(unbounded.delay(INT64_MAX) == Duration::max());
  static_assert(unbounded.next(Duration::max()) == Duration::max());
}

TEST_CASE("a backoff accepts any configured values") {
  constexpr ExponentialBackoff inverted{.initial = ms(100), .max = ms(30)};
  CHECK(inverted.delay(0) == ms(30));
  CHECK(inverted.delay(5) == ms(30));
  CHECK(inverted.next({}) == ms(30));
  constexpr ExponentialBackoff disabled{.initial = ms(0), .max = ms(1000)};
  CHECK(disabled.delay(INT64_MAX) == ms(0));
  constexpr ExponentialBackoff negative{.initial = ms(-1), .max = ms(1000)};
  CHECK(negative.delay(INT64_MAX) == ms(-1));
}

}  // namespace
}  // namespace kz
