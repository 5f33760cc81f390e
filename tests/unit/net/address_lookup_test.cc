// Tests the last addresses of a name with a resolver that fails, is silent, or returns a new address.
#include <doctest/doctest.h>
#include <netdb.h>

#include <atomic>
#include <future>

#include "net/lookup.h"
#include "net/reactor.h"
#include "net/zk/address_listeners.h"
#include "tests/unit/net/socket_client.h"
#include "tests/unit/net/unused_port.h"

using namespace kz;
using namespace kz::net;

namespace {

std::atomic<int> scripted_response;  // N for the address 127.0.0.N, or an error of getaddrinfo, which is negative
std::atomic<bool> scripted_silence;

Result<std::vector<Address>> scripted_resolver(const std::string&, uint16_t port) {
  scripted_silence.wait(true);
  if (scripted_response < 0) return fail(Errc::kResolve, "getaddrinfo", scripted_response.load());
  return parse_numeric("127.0.0." + std::to_string(scripted_response.load()), port);
}

struct ScriptedDns {
  ScriptedDns() {
    set_resolver(&scripted_resolver);
    reactor.start_thread();
  }
  ~ScriptedDns() {
    respond(1);
    set_resolver(nullptr);
  }

  // Also completes the pending queries.
  static void respond(int response) {
    scripted_response = response;
    scripted_silence = false;
    scripted_silence.notify_all();
    CHECK(net::test::eventually([] { return lookup_threads() == 0; }));
  }

  std::string find(const std::string& host, uint16_t port = 7) {
    std::promise<std::string> text;
    AddressLookup lookup(reactor);
    reactor.run_sync([&] {
      lookup.start(host, port, [&](const Result<std::vector<Address>>& found) {
        text.set_value(found ? found->at(0).ip() + ":" + std::to_string(found->at(0).port()) : "unknown");
      });
    });
    const std::string found = text.get_future().get();
    reactor.run_sync([] {});  // the callback has returned
    return found;
  }

  // On a busy machine, even a prompt response may come after kLookupWait.
  std::string find_after_response(const std::string& host, int response) {
    respond(response);
    find(host);
    respond(response);
    return find(host);
  }

  Reactor reactor{"lookup"};
};

}  // namespace

TEST_CASE("a failed lookup yields the last address, and a successful one replaces it") {
  ScriptedDns dns;
  dns.respond(EAI_AGAIN);
  prefetch_address("failing.test");
  CHECK(dns.find_after_response("failing.test", EAI_AGAIN) == "unknown");
  CHECK(dns.find_after_response("failing.test", 1) == "127.0.0.1:7");
  CHECK(dns.find_after_response("failing.test", EAI_AGAIN) == "127.0.0.1:7");
  CHECK(dns.find("failing.test", 8) == "127.0.0.1:8");
  CHECK(dns.find_after_response("failing.test", 2) == "127.0.0.2:7");
}

TEST_CASE("a name that is neither prefetched nor pinned does not keep an address that a connection has used") {
  ScriptedDns dns;
  CHECK(dns.find_after_response("other.test", 1) == "127.0.0.1:7");
  dns.respond(EAI_AGAIN);
  CHECK(dns.find("other.test") == "unknown");
}

TEST_CASE("only a pinned name keeps its address after DNS says that it does not exist") {
  ScriptedDns dns;
  pin_address("pinned.test");
  prefetch_address("removed.test");
  for (const char* host : {"pinned.test", "removed.test"}) dns.find_after_response(host, 1);
  CHECK(dns.find_after_response("pinned.test", EAI_NONAME) == "127.0.0.1:7");
  CHECK(dns.find_after_response("removed.test", EAI_NONAME) == "unknown");
}

TEST_CASE("the late response to a canceled lookup is used while the next query is silent") {
  ScriptedDns dns;
  scripted_silence = true;
  dns.reactor.run_sync([&] {
    AddressLookup abandoned(dns.reactor);
    abandoned.start("late.test", 7, [](const auto&) { FAIL_CHECK("called after cancel()"); });
  });
  dns.respond(3);

  scripted_silence = true;
  CHECK(dns.find("late.test") == "127.0.0.3:7");

  dns.respond(3);
  CHECK_FALSE(has_address("late.test"));
}

TEST_CASE("a port whose name is being looked up blocks no reactor, and uses up no bind attempt") {
  ScriptedDns dns;
  scripted_silence = true;
  std::optional<AddressListeners> listeners;
  dns.reactor.run_sync([&] {
    listeners.emplace(dns.reactor, [](int, const Address&) {});
    CHECK_FALSE(listeners->listen_with_retries({{"own.test", net::test::unused_port()}}, false, 1,
                                               [](const Error&) { FAIL_CHECK("the port is lost"); }));
  });
  dns.respond(1);
  CHECK(net::test::eventually_on(dns.reactor, [&] { return !listeners->empty(); }));
  dns.reactor.run_sync([&] { listeners.reset(); });
}
