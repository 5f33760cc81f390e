// Tests ZkServerConnections over loopback sockets: four-letter words, frames, limits and closing.
#include "net/zk/server_connections.h"

#include <doctest/doctest.h>

#include <atomic>
#include <vector>

#include "tests/unit/net/socket_client.h"

using namespace kz;
using namespace kz::net;
using net::test::eventually;
using net::test::framed;
using net::test::SocketClient;

namespace {

struct ZkEchoServer final : ZkConnectionHandler {
  explicit ZkEchoServer(ZkListenOptions options = {}) {
    options.host = "127.0.0.1";
    options.port = 0;
    reactor.start_thread();
    reactor.run_sync([&] {
      server = std::make_unique<ZkServerConnections>(reactor, *this);
      port = server->listen(options).value();
    });
  }
  ~ZkEchoServer() override {
    reactor.run_sync([&] { server.reset(); });
  }
  void on_accept(ConnId, const std::string& ip, uint16_t) override { events.push_back("accept " + ip); }
  void on_four_letter(ConnId c, const std::string& word, const std::string& args) override {
    events.push_back("word " + word + "|" + args);
    if (word == "ruok") {
      server->send_text_and_close(c, "imok");
    } else if (word == "long") {
      server->send_text_and_close(c, std::string(20 << 20, 'x'));
    } else {
      server->close(c);
    }
  }
  void on_frame(ConnId c, Slice frame) override {
    if (frame.text() == "bye") {
      server->send(c, Chain(Slice::copy_of(framed(frame.text()))));
      server->close_after_send(c);
    } else if (frame.text() == "slow") {
      std::this_thread::sleep_for(ms(3));
      events.emplace_back("slow");
      reactor.post([this] { events.emplace_back("other work"); });
    } else if (frame.text() == "flood") {
      server->send(c, Chain(Slice::copy_of(std::string(40 << 20, 'x'))));
    } else if (frame.text() == "stop") {
      server->pause(c);
      paused = c;
    } else {
      server->send(c, Chain(Slice::copy_of(framed(frame.text()))));
    }
  }
  void on_alive(ConnId) override { ++signs_of_life; }
  void on_closed(ConnId, Error why) override { events.push_back(std::string("closed ") + errc_text(why.code)); }
  std::vector<std::string> log() {
    std::vector<std::string> copy;
    reactor.run_sync([&] { copy = events; });
    return copy;
  }

  Reactor reactor{"zk"};
  std::unique_ptr<ZkServerConnections> server;
  uint16_t port = 0;
  ConnId paused = 0;
  std::atomic<int> signs_of_life{0};
  std::vector<std::string> events;
};

}  // namespace

TEST_CASE("a four-letter word gets a text response and the connection is closed") {
  ZkEchoServer s;
  for (const char* sent : {"ruok", "ruok\n", "ruok\r\n"}) {
    SocketClient client(s.port);
    client.write(sent);
    CHECK(client.read(100) == "imok");
  }
  SocketClient slow(s.port);
  for (const char c : std::string("ruok")) slow.write(std::string(1, c));
  CHECK(slow.read(100) == "imok");
  SocketClient unknown(s.port);
  unknown.write("what");
  CHECK(unknown.closed_by_peer());
  CHECK(s.log()[1] == "word ruok|");
}

TEST_CASE("a response larger than the socket buffer arrives intact before the close") {
  ZkEchoServer s;
  SocketClient client(s.port, 4096);
  client.write("long");
  CHECK(client.read(21 << 20).size() == 20u << 20);
}

TEST_CASE("a four-letter word after the first frame is an invalid length") {
  ZkEchoServer s;
  SocketClient client(s.port);
  client.write(framed("hello") + "ruok");
  CHECK(client.read_frame() == "hello");
  CHECK(client.closed_by_peer());
  REQUIRE(eventually([&] { return s.log().size() == 2; }));
  CHECK(s.log()[1] == std::string("closed ") + errc_text(Errc::kTooLarge));
}

TEST_CASE("jute.maxbuffer limits the frame size") {
  ZkListenOptions options;
  options.frame_max = 10;
  ZkEchoServer s(options);
  SocketClient fits(s.port), too_long(s.port);
  fits.write(framed("0123456789"));
  CHECK(fits.read_frame() == "0123456789");
  too_long.write(framed("0123456789A"));
  CHECK(too_long.closed_by_peer());
}

TEST_CASE("the last response is sent before close_after_send closes; no on_closed follows") {
  ZkEchoServer s;
  SocketClient client(s.port);
  client.write(framed("one") + framed("bye") + framed("never"));
  CHECK(client.read_frame() == "one");
  CHECK(client.read_frame() == "bye");
  CHECK(client.closed_by_peer());
  CHECK(s.log().size() == 1);
}

TEST_CASE("a paused connection keeps the frames it has received") {
  ZkEchoServer s;
  SocketClient client(s.port);
  client.write(framed("stop") + framed("a") + framed("b"));
  REQUIRE(net::test::eventually_on(s.reactor, [&] { return s.paused != 0; }));
  CHECK_FALSE(client.readable(20));
  s.reactor.run_sync([&] { s.server->resume(s.paused); });
  CHECK(client.read_frame() == "a");
  CHECK(client.read_frame() == "b");
}

TEST_CASE("the limit per IP address is enforced, and a closed connection frees its slot") {
  ZkListenOptions options;
  options.max_per_ip = 2;
  ZkEchoServer s(options);
  auto a = std::make_unique<SocketClient>(s.port);
  SocketClient b(s.port);
  a->write(framed("x"));
  CHECK(a->read_frame() == "x");
  b.write(framed("x"));
  CHECK(b.read_frame() == "x");
  SocketClient c(s.port);
  CHECK(c.closed_by_peer());
  a.reset();
  CHECK(eventually([&] { return s.log().size() == 3; }));
  SocketClient d(s.port);
  d.write(framed("x"));
  CHECK(d.read_frame() == "x");
}

TEST_CASE("SO_KEEPALIVE is set on client connections as configured") {
  for (const bool keep_alive : {false, true}) {
    ZkListenOptions options;
    options.keep_alive = keep_alive;
    ZkEchoServer s(options);
    SocketClient client(s.port);
    client.write(framed("x"));
    CHECK(client.read_frame() == "x");
    CHECK((net::test::accepted_with(client, SOL_SOCKET, SO_KEEPALIVE) != 0) == keep_alive);
  }
}

TEST_CASE("a large frame waits until the memory reserved by another is released") {
  ZkListenOptions options;
  options.arriving_bytes_max = 1'000'000;
  ZkEchoServer s(options);
  const std::string body(600'000, 'x');
  SocketClient first(s.port), second(s.port), small(s.port);
  first.write(net::test::prefix(body.size()) + body.substr(0, 500'000));
  small.write(framed("a little"));
  CHECK(small.read_frame() == "a little");
  std::thread writer([&] { second.write(framed(body)); });
  CHECK_FALSE(second.readable(100));
  first.write(body.substr(500'000));
  CHECK(first.read_frame() == body);
  CHECK(second.read_frame() == body);
  writer.join();
}

TEST_CASE("slow pipelined requests yield to other work") {
  ZkEchoServer s;
  SocketClient client(s.port);
  client.write(framed("slow") + framed("slow") + framed("done"));
  CHECK(client.read_frame() == "done");
  CHECK(s.log() == std::vector<std::string>{"accept 127.0.0.1", "slow", "other work", "slow", "other work"});
}

TEST_CASE("a client that is not being read is alive if it sends or reads") {
  ZkEchoServer s;
  SocketClient client(s.port, 65536);
  SUBCASE("it sends during a pause") {
    client.write(framed("stop"));
    REQUIRE(eventually([&] {
      bool paused = false;
      s.reactor.run_sync([&] { paused = s.paused != 0; });
      return paused;
    }));
    for (int pings = 1; pings <= 2; ++pings) {
      client.write(framed("ping"));
      CHECK(eventually([&] { return s.signs_of_life == pings; }));
    }
    CHECK_FALSE(client.readable(250));
    CHECK(s.signs_of_life == 2);
  }
  SUBCASE("it reads a backlog") {
    client.write(framed("flood"));
    client.read(20 << 20);
    CHECK(eventually([&] { return s.signs_of_life > 0; }));
  }
}
