// LivenessProbe detects stuck reactors and disk pools.
#include "cmd/server/common/liveness_probe.h"

#include <doctest/doctest.h>

#include <future>

#include "tests/unit/core/broker/manual_executor.h"

namespace kz::server {
namespace {

TEST_CASE("a reactor that runs no posted work is stuck until it does") {
  test::ManualExecutor reactor;
  LivenessProbe probe;
  probe.watch(reactor, "network-0", ms(15'000));
  const TimePoint start = reactor.now().mono;
  CHECK(probe.check(start).empty());
  CHECK(probe.check(start + ms(14'999)).empty());
  const auto stuck = probe.check(start + ms(15'000));
  REQUIRE(stuck.size() == 1);
  CHECK(stuck[0].name == "network-0");
  reactor.run();
  CHECK(probe.check(start + ms(60'000)).empty());
}

TEST_CASE("a pool is stuck while one of its jobs does not end") {
  storage::DiskPool pool("disk", 2);
  LivenessProbe probe;
  probe.watch(pool, Duration{1});
  CHECK(probe.check({}).empty());
  std::promise<void> started, released;
  REQUIRE(pool.submit([&] {
    started.set_value();
    released.get_future().wait();
  }));
  started.get_future().wait();
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  auto stuck = probe.check({});
  while (stuck.empty() && std::chrono::steady_clock::now() < deadline) stuck = probe.check({});
  released.set_value();
  pool.drain();
  REQUIRE(stuck.size() == 1);
  CHECK(stuck[0].name == "disk");
  CHECK(probe.check({}).empty());
}

}  // namespace
}  // namespace kz::server
