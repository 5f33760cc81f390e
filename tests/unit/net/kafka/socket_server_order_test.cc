// Tests which requests SocketServer processes concurrently, and the order of the responses.
#include "tests/unit/net/echo_service.h"

using namespace kz;
using namespace kz::net;
using net::test::EchoService;
using net::test::eventually;
using net::test::framed;
using net::test::SocketClient;
using net::test::SocketServerFixture;

TEST_CASE("thousands of pipelined requests get their responses in order") {
  SocketServerFixture f;
  SocketClient client(f.port);
  constexpr int kCount = 20000;
  std::string all;
  for (int i = 0; i < kCount; ++i) all += framed("e" + std::to_string(i));
  std::thread writer([&] { client.write(all); });
  const std::string back = client.read(all.size());
  writer.join();
  CHECK(back == all);
}

TEST_CASE("a connection processes one request at a time, even if another thread responds") {
  SocketServerFixture f;
  SocketClient client(f.port);
  client.write(framed("h1") + framed("h2") + framed("e3") + framed("t4") + framed("e5"));
  REQUIRE(eventually([&] { return f.service.held() == 1; }));
  SocketClient other(f.port);  // another connection is not blocked
  other.write(framed("e other"));
  CHECK(other.read_frame() == "e other");
  CHECK(f.service.requests.load() == 2);
  CHECK_FALSE(client.readable(0));
  f.service.release();
  CHECK(client.read_frame() == "h1");
  REQUIRE(eventually([&] { return f.service.held() == 1; }));
  f.service.release();
  for (const char* expected : {"h2", "e3", "t4", "e5"}) CHECK(client.read_frame() == expected);
}

TEST_CASE("a new request does not overtake a buffered request when the connection resumes") {
  Reactor reactor("r");
  reactor.start_thread();
  EchoService service;
  SocketServer server{{&reactor}, service, 0};
  KafkaListenOptions options;
  options.host = "127.0.0.1";
  options.port = 0;
  const uint16_t port = server.bind(options).value();
  SocketClient client(port), other(port);
  server.start_accepting();
  client.write(framed("h1") + framed("e2"));
  other.write(framed("e"));
  REQUIRE(other.read_frame() == "e");
  REQUIRE(eventually([&] { return service.held() == 1; }));
  // Both arrive while the reactor is busy, so one poll returns both. The first completes h1.
  reactor.run_sync([&] {
    other.write(framed("r"));
    client.write(framed("e3"));
  });
  for (const char* expected : {"h1", "e2", "e3"}) CHECK(client.read_frame() == expected);
  server.close();
}

TEST_CASE("pipelined requests overlap, responses stay in order and other requests wait") {
  SocketServerFixture f;
  SocketClient client(f.port);
  std::string requests;
  for (int i = 0; i < 12; ++i) requests += framed("o" + std::to_string(i));
  client.write(requests + framed("e") + framed("") + framed("e last"));
  REQUIRE(eventually([&] { return f.service.held() == 10; }));  // the pipelining limit
  f.one.run_sync([] {});
  f.two.run_sync([] {});
  CHECK(f.service.requests.load() == 10);
  f.service.release();
  for (int i = 0; i < 10; ++i) CHECK(client.read_frame() == "o" + std::to_string(i));
  REQUIRE(eventually([&] { return f.service.held() == 2; }));
  CHECK(f.service.requests.load() == 12);  // the other requests wait for all earlier responses
  CHECK_FALSE(client.readable(0));
  f.service.release();
  for (const char* expected : {"o10", "o11", "e", "", "e last"}) CHECK(client.read_frame() == expected);

  client.write(framed("o") + framed("o") + framed("e"));
  REQUIRE(eventually([&] { return f.service.held() == 2; }));
  f.service.release();
  for (const char* expected : {"o", "o", "e"}) CHECK(client.read_frame() == expected);
  client.write(framed("o"));
  REQUIRE(eventually([&] { return f.service.held() == 1; }));
  client.close();
  CHECK(eventually([&] { return f.service.closed() == 1; }));
}

TEST_CASE("throttling mutes only the throttled connection") {
  SocketServerFixture f;
  SocketClient client(f.port), other(f.port), gone(f.port);
  client.write(framed("S1") + framed("e2"));
  CHECK(client.read_frame() == "S1");
  other.write(framed("e"));
  CHECK(other.read_frame() == "e");
  CHECK_FALSE(client.readable(100));
  // A disconnect is detected immediately, even while the connection is muted.
  gone.write(framed("S"));
  CHECK(gone.read_frame() == "S");
  gone.close();
  CHECK(eventually([&] { return f.service.closed() == 1; }));
}

TEST_CASE("a throttled connection resumes after the throttle time") {
  SocketServerFixture f;
  const auto begun = std::chrono::steady_clock::now();
  SocketClient client(f.port);
  client.write(framed("s1") + framed("e2") + framed("s3"));
  CHECK(client.read_frame() == "s1");
  CHECK(client.read_frame() == "e2");
  CHECK(std::chrono::steady_clock::now() - begun >= ms(300));
  CHECK(client.read_frame() == "s3");
  client.write(framed("e4"));  // arrives while the connection is muted
  CHECK(client.read_frame() == "e4");
  CHECK(std::chrono::steady_clock::now() - begun >= ms(600));
}
