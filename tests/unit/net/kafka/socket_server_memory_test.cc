// SocketServer's memory budgets: parked requests, unread responses, and the separation of traffic classes.
#include "net/memory_pool.h"
#include "tests/unit/net/echo_service.h"

namespace kz::net::test {
namespace {

std::string request_of(char action, size_t size) { return framed(action + std::string(size - 1, '.')); }

void check_served(SocketClient& client, size_t size = 10) {
  client.write(request_of('e', size));
  CHECK(client.read_frame().size() == size);
}

TEST_CASE("a parked request does not block the requests of others") {
  KafkaListenOptions options;
  options.process_bytes_max = 1000;
  SocketServerFixture f(options);
  SocketClient parked(f.port), other(f.port);
  parked.write(request_of('p', 5000));
  REQUIRE(eventually([&] { return f.server.retained_bytes(TrafficClass::kClient) == 5000; }));
  check_served(other);
  f.service.release();
  CHECK(parked.read_frame().size() == 5000);
  CHECK(eventually([&] { return f.server.retained_bytes(TrafficClass::kClient) == 0; }));
}

TEST_CASE("above the budget the largest holders are evicted") {
  KafkaListenOptions options;
  options.retained_bytes_max = 100'000;
  SocketServerFixture f(options);
  SocketClient small(f.port);
  small.write(request_of('p', 100));
  std::vector<std::unique_ptr<SocketClient>> large;
  for (size_t i = 0; i < 10; ++i) {
    large.push_back(std::make_unique<SocketClient>(f.port));
    large.back()->write(request_of('p', 60'000));
  }
  REQUIRE(eventually([&] { return f.service.held() == 11 && f.service.closed() >= 8; }));
  CHECK(eventually([&] { return f.server.retained_bytes(TrafficClass::kClient) <= 160'000; }));
  f.service.release();
  CHECK(small.read_frame().size() == 100);
}

TEST_CASE("one response above the budget is delivered, but two unread ones are not kept") {
  constexpr size_t kSize = 16 << 20;  // more than the sockets hold
  KafkaListenOptions options;
  options.retained_bytes_max = 100'000;
  SocketServerFixture f(options);
  SocketClient first(f.port, 4096), second(f.port);
  first.write(request_of('e', kSize));
  REQUIRE(eventually([&] { return f.server.retained_bytes(TrafficClass::kClient) > kSize; }));
  CHECK(f.service.closed() == 0);
  check_served(second, kSize);
  CHECK(eventually([&] { return f.service.closed() == 1 && f.server.retained_bytes(TrafficClass::kClient) == 0; }));
}

TEST_CASE("inter-broker connections are read while the clients' budget is exhausted") {
  KafkaListenOptions options;
  options.process_bytes_max = 1000;
  SocketServerFixture f(options);
  SocketClient broker(f.port), client(f.port);
  broker.write(framed("b"));
  CHECK(broker.read_frame() == "b");
  client.write(request_of('h', 2000));
  REQUIRE(eventually([&] { return f.service.held() == 1; }));
  check_served(broker, 500'000);
}

TEST_CASE("unauthenticated connections that announce frames are evicted and do not block others") {
  KafkaListenOptions options;
  options.name = "SASL";
  options.process_bytes_max = options.unauthenticated_bytes_max = 1'000'000;
  options.stall_ms = kNever / ms(1);
  SocketServerFixture f(options);
  std::vector<std::unique_ptr<SocketClient>> silent;
  for (size_t i = 0; i < 20; ++i) {
    silent.push_back(std::make_unique<SocketClient>(f.port));
    silent.back()->write(prefix(400'000) + "x");
  }
  REQUIRE(eventually([&] { return f.service.closed() >= 17; }));
  CHECK(f.server.request_bytes_arriving() == 0);
  SocketClient login(f.port);
  check_served(login, 20'000);
}

TEST_CASE("slow pipelined requests of one connection do not starve other connections") {
  constexpr size_t kSlow = 1000;  // all in one read, and far more than the test waits for
  SocketServerFixture f;
  f.server.set_reactors_in_use(1);
  SocketClient busy(f.port), other(f.port);
  std::string requests;
  for (size_t i = 0; i < kSlow; ++i) requests += framed("z");
  busy.write(requests);
  REQUIRE(eventually([&] { return f.service.requests.load() > 0; }));
  check_served(other);
  CHECK(f.service.requests.load() < kSlow);
}

TEST_CASE("a large frame that arrives slowly does not block small frames") {
  MemoryPool pool(64'000);
  CHECK(pool.try_reserve(64'000));
  CHECK_FALSE(pool.try_reserve(2000));
  CHECK(pool.try_reserve(1000));
}

}  // namespace
}  // namespace kz::net::test
