// Tests that DNS lookups are deduplicated and that their threads and queue are bounded.
#include "net/lookup.h"

#include <doctest/doctest.h>

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

using namespace kz;
using namespace kz::net;

namespace {

std::mutex resolver_mutex;
std::condition_variable resolver_cv;
bool resolver_unblocked = false;
std::atomic<int> query_count{0};

Result<std::vector<Address>> blocking_resolver(const std::string&, uint16_t port) {
  ++query_count;
  std::unique_lock lock(resolver_mutex);
  resolver_cv.wait(lock, [] { return resolver_unblocked; });
  return parse_numeric("127.0.0.1", port);
}

}  // namespace

TEST_CASE("lookups of one name share a query, and excess lookups are rejected") {
  while (lookup_threads() > 0) std::this_thread::yield();  // wait for lookups from other tests
  set_resolver(&blocking_resolver);
  std::atomic<int> completed{0}, rejected{0};
  const auto done = [&](const Result<std::vector<Address>>& found) {
    ++completed;
    if (!found) {
      CHECK(found.error().code == Errc::kResolve);
      ++rejected;
    }
  };
  for (int i = 0; i < 50; ++i) look_up("same", 1, done);
  for (int i = 0; i < 2000; ++i) look_up("host" + std::to_string(i), 1, done);
  CHECK(lookup_threads() <= kLookupThreadsMax);
  CHECK(rejected == 2000 - static_cast<int>(kLookupsMax) + 1);
  CHECK(query_count <= static_cast<int>(kLookupThreadsMax));
  {
    std::lock_guard lock(resolver_mutex);
    resolver_unblocked = true;
  }
  resolver_cv.notify_all();
  while (completed < 2050) std::this_thread::yield();
  CHECK(query_count == static_cast<int>(kLookupsMax));
  while (lookup_threads() > 0) std::this_thread::yield();
  set_resolver(nullptr);
}
