// HostLookups with a DNS resolver that does not respond.
#include "cmd/server/kafka/host_lookups.h"

#include <doctest/doctest.h>

#include <atomic>
#include <future>
#include <memory>
#include <optional>
#include <thread>

#include "cmd/server/kafka/connection_limits.h"
#include "net/lookup.h"
#include "net/reactor.h"

using namespace kz;

namespace {

std::atomic<bool> resolver_answers{false};

Result<std::vector<net::Address>> resolve_late(const std::string&, uint16_t port) {
  resolver_answers.wait(false);
  return net::parse_numeric("127.0.0.1", port);
}

struct SilentResolver {
  SilentResolver() {
    resolver_answers = false;
    net::set_resolver(&resolve_late);
  }
  ~SilentResolver() {
    response();
    while (net::lookup_threads() > 0) std::this_thread::yield();
    net::set_resolver(nullptr);
  }
  static void response() {
    resolver_answers = true;
    resolver_answers.notify_all();
  }
};

}  // namespace

TEST_CASE("destroying HostLookups releases pending callbacks while the resolver is still blocked") {
  bool dropped = false, answered = false;
  const SilentResolver resolver;
  net::Reactor home("home");
  {
    server::HostLookups lookups(home);
    std::shared_ptr<void> request(nullptr, [&](void*) { dropped = true; });
    lookups.resolves("slow.example", [&answered, r = std::move(request)](bool) { answered = true; });
    CHECK_FALSE(dropped);
  }
  CHECK(dropped);
  CHECK_FALSE(answered);
}

TEST_CASE("connection limits do not wait for host name resolution") {
  const SilentResolver resolver;
  net::Reactor home("home");
  home.start_thread();
  server::HostLookups lookups(home);
  std::promise<void> changed;
  std::optional<server::LimitedHosts> hosts;
  std::vector<std::string> slow, numeric;
  const auto look = [&] {
    slow = hosts->addresses("slow.example");
    numeric = hosts->addresses("10.0.0.1");
  };
  home.run_sync([&] {
    hosts.emplace(lookups, [&] { changed.set_value(); });
    look();
  });
  CHECK(slow.empty());
  CHECK(numeric == std::vector<std::string>{"10.0.0.1"});
  SilentResolver::response();
  changed.get_future().wait();
  home.run_sync(look);
  CHECK(slow == std::vector<std::string>{"127.0.0.1"});
  home.run_sync([&] { hosts.reset(); });
}
