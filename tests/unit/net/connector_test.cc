// Tests the events that TcpConnector reports for successful and failed connections.
#include "net/connector.h"

#include <doctest/doctest.h>

#include <vector>

#include "net/lookup.h"
#include "net/socket.h"
#include "net/zk/server_connections.h"
#include "tests/unit/net/socket_client.h"
#include "tests/unit/net/unused_port.h"

using namespace kz;
using namespace kz::net;
using net::test::eventually_on;

namespace {

struct Echo final : ZkConnectionHandler {
  void on_accept(ConnId, const std::string&, uint16_t) override {}
  void on_four_letter(ConnId c, const std::string&, const std::string&) override { server->close(c); }
  void on_frame(ConnId c, Slice f) override {
    if (f.text() == "bye") return server->close(c);
    if (f.text() == "garbage") return server->send_text_and_close(c, "HTTP/1.1 400 Bad Request\r\n\r\n");
    server->send(c, Chain(Slice::copy_of(net::test::framed(f.text()))));
  }
  void on_closed(ConnId, Error) override {}
  ZkServerConnections* server = nullptr;
};

struct Client final : ConnectionHandler {
  void on_connected(ConnId) override { connected = true; }
  void on_frame(ConnId, Slice f) override { frames.emplace_back(f.text()); }
  void on_closed(ConnId, Error w, std::string first) override {
    closed = true;
    why = w;
    first_bytes = std::move(first);
  }
  bool connected = false, closed = false;
  Error why;
  std::string first_bytes;
  std::vector<std::string> frames;
};

struct ConnectorFixture {
  ConnectorFixture() {
    reactor.start_thread();
    reactor.run_sync([&] {
      server = std::make_unique<ZkServerConnections>(reactor, echo);
      echo.server = server.get();
      ZkListenOptions options;
      options.host = "127.0.0.1";
      options.port = 0;
      port = server->listen(options).value();
      start();
    });
  }
  ~ConnectorFixture() {
    reactor.run_sync([&] {
      connector.reset();
      server.reset();
    });
  }
  void start() {
    ConnectorOptions options;
    options.connect_timeout = net::test::kNever;
    connector = std::make_unique<TcpConnector>(reactor, options);
  }
  template <class F>
  bool until(F condition) {
    return eventually_on(reactor, condition);
  }
  ConnId open(const std::string& host, uint16_t to, Client& client, size_t frame_max = 1 << 20) {
    ConnId id = 0;
    reactor.run_sync([&] {
      id = connector->open(host, to, client, frame_max);
      CHECK_FALSE(client.connected);  // never from inside open()
      CHECK_FALSE(client.closed);
    });
    return id;
  }
  void send(ConnId id, std::string_view body) {
    reactor.run_sync([&] { connector->send(id, Chain(Slice::copy_of(body))); });
  }
  Echo echo;
  Reactor reactor{"net"};
  std::unique_ptr<ZkServerConnections> server;
  std::unique_ptr<TcpConnector> connector;
  uint16_t port = 0;
};

}  // namespace

TEST_CASE("the connector connects by address or name, exchanges frames and formats the peer like Java") {
  ConnectorFixture f;
  for (const std::string host : {"127.0.0.1", "localhost"}) {
    Client client;
    const ConnId id = f.open(host, f.port, client);
    REQUIRE(f.until([&] { return client.connected; }));
    f.send(id, "hello");
    f.send(id, std::string(3 << 18, 'x'));
    REQUIRE(f.until([&] { return client.frames.size() == 2; }));
    CHECK(client.frames[0] == "hello");
    f.reactor.run_sync([&] {
      CHECK(f.connector->peer(id) ==
            (host == "localhost" ? "localhost" : "") + std::string("/127.0.0.1:") + std::to_string(f.port));
      f.connector->close(id);
    });
    CHECK_FALSE(client.closed);
    f.reactor.run_sync([&] { CHECK(f.connector->peer(id).empty()); });
  }
}

TEST_CASE("after a server has failed, the next connection begins with another address of its name") {
  ConnectorFixture f;
  f.reactor.run_sync([&] {
    ZkListenOptions options;
    options.host = "127.0.0.2";
    options.port = f.port;
    REQUIRE(f.server->listen(options));
  });
  set_resolver([](const std::string&, uint16_t port) -> Result<std::vector<Address>> {
    return std::vector{parse_numeric("127.0.0.1", port).at(0), parse_numeric("127.0.0.2", port).at(0)};
  });

  std::string used;
  for (const std::string_view end : {"close", "abort", "close", "bye", "respond and bye", "close"}) {
    Client client;
    const ConnId id = f.open("two.test", f.port, client);
    REQUIRE(f.until([&] { return client.connected; }));
    f.reactor.run_sync([&] {
      used += f.connector->peer(id).contains("127.0.0.1") ? "1" : "2";
      if (end == "close") f.connector->close(id);
      if (end == "abort") f.connector->abort(id);
    });
    if (end == "respond and bye") {
      f.send(id, "hello");
      REQUIRE(f.until([&] { return !client.frames.empty(); }));
    }
    f.send(id, "bye");
    REQUIRE(f.until([&] { return !end.ends_with("bye") || client.closed; }));
  }
  set_resolver(nullptr);
  CHECK(used == "112211");
}

TEST_CASE("an aborted connection is not followed by one in the other address family") {
  ConnectorFixture f;
  // An IPv4-mapped address belongs to the other family, and needs no IPv6 address on the host.
  set_resolver([](const std::string&, uint16_t port) -> Result<std::vector<Address>> {
    return std::vector{parse_numeric("127.0.0.1", port).at(0), parse_numeric("::ffff:127.0.0.2", port).at(0)};
  });
  f.reactor.run_sync([&] {
    ZkListenOptions options;
    options.host = "127.0.0.2";
    options.port = f.port;
    REQUIRE(f.server->listen(options));
  });
  for (int i = 0; i < 2; ++i) {
    Client client;
    const ConnId id = f.open("both.test", f.port, client);
    REQUIRE(f.until([&] { return client.connected; }));
    f.reactor.run_sync([&] {
      CHECK(f.connector->peer(id).contains("127.0.0.1"));
      f.connector->abort(id);
    });
  }
  set_resolver(nullptr);
}

TEST_CASE("a refused connection, a failed lookup and a disconnect have different error codes") {
  ConnectorFixture f;
  Client refused, unresolved, left;
  f.open("127.0.0.1", net::test::unused_port(), refused);
  REQUIRE(f.until([&] { return refused.closed; }));
  CHECK(refused.why.code == Errc::kRefused);
  CHECK_FALSE(refused.connected);
  f.open("no-such-host..invalid", 1, unresolved);
  REQUIRE(f.until([&] { return unresolved.closed; }));
  CHECK(unresolved.why.code == Errc::kResolve);
  const ConnId id = f.open("127.0.0.1", f.port, left);
  REQUIRE(f.until([&] { return left.connected; }));
  f.send(id, "bye");
  REQUIRE(f.until([&] { return left.closed; }));
  CHECK(left.why.code == Errc::kDisconnected);
  f.send(id, "into the void");
}

TEST_CASE("an invalid frame length is reported with the peer's first bytes") {
  ConnectorFixture f;
  Client client;
  const ConnId id = f.open("127.0.0.1", f.port, client);
  REQUIRE(f.until([&] { return client.connected; }));
  f.send(id, "garbage");
  REQUIRE(f.until([&] { return client.closed; }));
  CHECK(client.why.code == Errc::kTooLarge);
  CHECK(client.first_bytes.starts_with("HTTP/1.1 400 Bad"));
  CHECK(client.frames.empty());
}

TEST_CASE("no callback is called after closing or destroying the connector while it connects") {
  ConnectorFixture f;
  Client client, resolving, next;
  f.reactor.run_sync([&] {
    const ConnId id = f.connector->open("127.0.0.1", f.port, client, 100);
    f.connector->close(id);
    f.connector->open("localhost", f.port, resolving, 100);
    f.start();
  });
  f.open("localhost", f.port, next);  // shares the lookup, so it completes after the canceled one
  REQUIRE(f.until([&] { return next.connected; }));
  f.reactor.run_sync([&] {
    CHECK_FALSE(client.connected);
    CHECK_FALSE(client.closed);
    CHECK_FALSE(resolving.connected);
    CHECK_FALSE(resolving.closed);
  });
}
