// SocketServer's limits on the connection creation rate.
#include "net/reactor_impl.h"
#include "tests/unit/net/echo_service.h"

namespace kz::net::test {
namespace {

TEST_CASE("each listener that waits for its connection rate has one timer") {
  constexpr int kBurstSeconds = 10, kWaiting = 5;
  KafkaListenOptions options;
  options.name = "A";
  options.idle_ms = -1;
  SocketServerFixture f(options);
  options.name = "B";
  options.host = "127.0.0.1";
  options.port = 0;
  const uint16_t second_port = f.server.bind(options).value();
  f.limit({.listeners = {{"A", {.per_second = 7}}, {"B", {.per_second = 6}}}});

  // The connections stay open, because a closed one also makes the server check its listeners.
  std::vector<std::unique_ptr<SocketClient>> clients;
  for (const auto& [port, rate] : {std::pair(f.port, 7), std::pair(second_port, 6)}) {
    for (int i = 0; i < kBurstSeconds * rate + kWaiting; ++i) clients.push_back(std::make_unique<SocketClient>(port));
  }

  size_t timers_max = 0;
  CHECK(eventually_on(f.one, [&] {
    timers_max = std::max(timers_max, f.one.impl().timers.size());
    return f.server.connections() == clients.size();
  }));
  CHECK(timers_max <= 2);
}

}  // namespace
}  // namespace kz::net::test
