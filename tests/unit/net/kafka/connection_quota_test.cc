// Tests ConnectionQuota with a simulated clock.
#include "net/kafka/connection_quota.h"

#include <doctest/doctest.h>

using namespace kz;
using namespace kz::net;

namespace {
TimePoint at(int64_t time_ms) { return TimePoint{} + ms(time_ms); }
}  // namespace

TEST_CASE("connections are limited broker-wide, per listener and per IP address") {
  ConnectionQuota q;
  q.set_limits({.total = 3, .per_ip = 2, .per_ip_overrides = {{"10.0.0.9", 1}}, .listeners = {{"IN", {.total = 1}}}},
               at(0));
  CHECK(q.wait("OUT", at(0)) == Duration{});
  CHECK_FALSE(q.try_acquire("10.0.0.1", "OUT", at(0)));
  CHECK_FALSE(q.try_acquire("10.0.0.1", "OUT", at(0)));
  CHECK(q.try_acquire("10.0.0.1", "OUT", at(0)) == 2);
  CHECK_FALSE(q.try_acquire("10.0.0.9", "IN", at(0)));
  CHECK(q.wait("IN", at(0)) == ConnectionQuota::kUntilSlotIsFree);
  CHECK(q.wait("OUT", at(0)) == ConnectionQuota::kUntilSlotIsFree);  // the broker-wide limit is reached
  q.release_slot("10.0.0.1", "OUT");
  CHECK(q.wait("OUT", at(0)) == Duration{});
  CHECK(q.wait("IN", at(0)) == ConnectionQuota::kUntilSlotIsFree);
  CHECK(q.try_acquire("10.0.0.9", "OUT", at(0)) == 1);
}

TEST_CASE("a listener counts its connections and the time for which a limit paused it") {
  ConnectionQuota q;
  q.set_limits({.total = 1}, at(0));
  CHECK_FALSE(q.try_acquire("10.0.0.1", "OUT", at(10)));
  CHECK(q.wait("OUT", at(10)) == ConnectionQuota::kUntilSlotIsFree);
  CHECK(q.counts(at(30))["OUT"].paused == ms(20));
  q.release_slot("10.0.0.1", "OUT");
  CHECK(q.wait("OUT", at(50)) == Duration{});
  const ListenerCounts counts = q.counts(at(90))["OUT"];
  CHECK(counts.paused == ms(40));
  CHECK(counts.created == 1);
  CHECK(counts.open == 0);
}

TEST_CASE("the inter-broker listener is exempt from max.connections") {
  ConnectionQuota q;
  q.set_limits({.total = 1, .unlimited_listener = "IN"}, at(0));
  CHECK_FALSE(q.try_acquire("a", "OUT", at(0)));
  CHECK(q.wait("OUT", at(0)) == ConnectionQuota::kUntilSlotIsFree);
  CHECK(q.wait("IN", at(0)) == Duration{});
}

TEST_CASE("the inter-broker listener neither uses nor waits for the broker-wide creation rate") {
  ConnectionQuota q;
  q.set_limits({.per_second = 1, .unlimited_listener = "IN"}, at(0));
  for (int i = 0; i < 20; ++i) CHECK_FALSE(q.try_acquire("a", "IN", at(0)));
  CHECK(q.wait("OUT", at(0)) == Duration{});
  for (int i = 0; i < 20; ++i) CHECK_FALSE(q.try_acquire("a", "OUT", at(0)));
  CHECK(q.wait("OUT", at(0)) > Duration{});
  CHECK(q.wait("IN", at(0)) == Duration{});
}

TEST_CASE("the creation rate allows a burst of ten seconds' worth and then throttles") {
  ConnectionQuota q;
  q.set_limits({.per_second = 2}, at(0));
  for (int i = 0; i < 20; ++i) {
    CHECK(q.wait("L", at(0)) == Duration{});
    CHECK_FALSE(q.try_acquire("a", "L", at(0)));
  }
  const Duration wait = q.wait("L", at(0));
  CHECK(wait > ms(490));
  CHECK(wait <= ms(510));
  CHECK(q.wait("L", at(600)) == Duration{});
  // Set a rate for one listener, then remove all limits.
  q.set_limits({.listeners = {{"SLOW", {.per_second = 0}}}}, at(600));
  CHECK(q.wait("SLOW", at(600)) == ConnectionQuota::kUntilSlotIsFree);
  CHECK(q.wait("L", at(600)) == Duration{});
  q.set_limits({}, at(600));
  CHECK(q.wait("SLOW", at(600)) == Duration{});
}

TEST_CASE("an IP address that exceeds its creation rate is throttled") {
  ConnectionQuota q;
  CHECK(q.ip_throttle_time("10.0.0.1", at(0)) == Duration{});
  q.set_limits({.per_second_of_ip = {{"", 1}, {"10.0.0.9", 100}}}, at(0));
  for (int i = 0; i < 10; ++i) CHECK(q.ip_throttle_time("10.0.0.1", at(0)) == Duration{});  // ten in ten seconds
  CHECK(q.ip_throttle_time("10.0.0.1", at(0)) == ms(1000));   // the eleventh must wait 1000 ms
  CHECK(q.ip_throttle_time("10.0.0.1", at(500)) == ms(500));  // throttled ones are not counted
  CHECK(q.ip_throttle_time("10.0.0.2", at(500)) == Duration{});
  for (int i = 0; i < 100; ++i) CHECK(q.ip_throttle_time("10.0.0.9", at(500)) == Duration{});
  CHECK(q.ip_throttle_time("10.0.0.1", at(12000)) == Duration{});
  q.set_limits({}, at(12000));
  for (int i = 0; i < 100; ++i) CHECK(q.ip_throttle_time("10.0.0.1", at(12000)) == Duration{});
}
