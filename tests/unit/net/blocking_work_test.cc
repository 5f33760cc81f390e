// Work that a reactor defers because it may block.
#include <doctest/doctest.h>

#include <atomic>
#include <future>

#include "net/reactor.h"
#include "tests/unit/net/socket_client.h"

namespace kz::net {

TEST_CASE("blocking work runs after the event that deferred it, and only reactors defer") {
  CHECK_FALSE(Reactor::defer_blocking([] {}, [] {}));
  Reactor reactor("test");
  reactor.start_thread();
  std::string order;
  reactor.run_sync([&] {
    CHECK(Reactor::defer_blocking([&] { order += reactor.on_thread() ? "owner" : "work"; }, [] {}));
    order += "event ";
  });
  reactor.finish_blocking();
  CHECK(order == "event work");
  reactor.run_sync([] { CHECK_FALSE(Reactor::defer_blocking([] {}, [] {})); });
}

TEST_CASE("a reactor serves tasks and timers while blocking work is stalled") {
  Reactor reactor("test");
  reactor.start_thread();
  std::atomic<int> stalls = 0, finished = 0;
  for (int round = 1; round <= 3; ++round) {
    std::promise<void> release, fired;
    const std::shared_future<void> released = release.get_future();
    reactor.run_sync([&] {
      for (int i = 0; i < 2; ++i) {
        const auto work = [&finished, released] {
          released.wait();
          ++finished;
        };
        Reactor::defer_blocking(work, [&stalls] { ++stalls; });
      }
      reactor.after(ms(1), [&] { fired.set_value(); });
    });
    CHECK(fired.get_future().wait_for(test::kWaitTimeout) == std::future_status::ready);
    CHECK(stalls == 2 * round);
    release.set_value();
    reactor.run_sync([] {});
  }
  reactor.finish_blocking();
  CHECK(finished == 6);
}

}  // namespace kz::net
