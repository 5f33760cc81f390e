// Tests framed connections over TLS, from a TcpConnector to a ZkServerConnections. Input buffered in the TLS layer must
// be delivered even if reading is paused and resumed.
#include <doctest/doctest.h>

#include <vector>

#include "net/connector.h"
#include "net/zk/server_connections.h"
#include "tests/unit/net/certificates.h"
#include "tests/unit/net/socket_client.h"

using namespace kz;
using namespace kz::net;
using net::test::Authority;
using net::test::eventually_on;
using net::test::SocketClient;

namespace {

struct Server final : ZkConnectionHandler {
  void on_accept(ConnId, const std::string&, uint16_t) override { ++accepted; }
  void on_secured(ConnId, const std::string& name) override { subjects.push_back(name); }
  void on_four_letter(ConnId c, const std::string&, const std::string&) override {
    connections->send_text_and_close(c, "text");
  }
  // Pauses the connection for each frame, as processing a request does.
  void on_frame(ConnId c, Slice f) override {
    connections->pause(c);
    connections->send(c, Chain(Slice::copy_of(net::test::framed(f.text()))));
    reactor->post([this, c] { connections->resume(c); });
  }
  void on_closed(ConnId, Error) override { ++closed; }
  Reactor* reactor = nullptr;
  ZkServerConnections* connections = nullptr;
  int accepted = 0, closed = 0;
  std::vector<std::string> subjects;
};

struct TlsFrameClient final : ConnectionHandler {
  void on_connected(ConnId) override { connected = true; }
  void on_frame(ConnId, Slice f) override { frames.emplace_back(f.text()); }
  void on_closed(ConnId, Error w, std::string) override { why = w; }
  bool connected = false;
  std::optional<Error> why;
  std::vector<std::string> frames;
};

TlsConfig make_tls_config(const tls::StoreSettings& key, const tls::StoreSettings& trust, TlsSide side) {
  tls::Settings settings;
  settings.key_store = key;
  settings.trust_store = trust;
  settings.protocol = "TLSv1.3";
  return {TlsContext::make(settings, side).value()};
}

struct TlsFramesFixture {
  TlsFramesFixture() {
    reactor.start_thread();
    reactor.run_sync([&] {
      connections = std::make_unique<ZkServerConnections>(reactor, server);
      server.reactor = &reactor;
      server.connections = connections.get();
      ZkListenOptions options;
      options.host = "127.0.0.1";
      options.port = 0;
      options.max_per_ip = 2;
      options.handshakes_max = 1;
      options.tls = make_tls_config(ca.issue("server", "IP:127.0.0.1"), ca.trust(), TlsSide::kServer);
      port = connections->listen(options).value();
      ConnectorOptions out;
      out.connect_timeout = net::test::kNever;
      out.tls = make_tls_config(ca.issue("client, too", ""), ca.trust(), TlsSide::kClient);
      connector = std::make_unique<TcpConnector>(reactor, std::move(out));
    });
  }
  ~TlsFramesFixture() {
    reactor.run_sync([&] {
      connector.reset();
      connections.reset();
    });
  }
  template <class F>
  bool until(F condition) {
    return eventually_on(reactor, condition);
  }

  Authority ca;
  Reactor reactor{"tls-link"};
  Server server;
  std::unique_ptr<ZkServerConnections> connections;
  std::unique_ptr<TcpConnector> connector;
  uint16_t port = 0;
};

}  // namespace

TEST_CASE("frames of all sizes arrive in order over TLS, even if each one pauses the connection") {
  TlsFrameClient client;
  TlsFramesFixture f;
  ConnId id = 0;
  f.reactor.run_sync([&] { id = f.connector->open("127.0.0.1", f.port, client, 1 << 20); });
  REQUIRE(f.until([&] { return client.connected; }));
  // Limit the data per round, because both sides stop reading while they have a lot of unsent output.
  for (size_t round = 0; round < 30; ++round) {
    std::vector<std::string> sent;
    for (size_t i = 0; i < 40; ++i) sent.emplace_back((round + i * i * 37) % 23000, static_cast<char>('a' + i % 26));
    if (round % 3 == 0) sent = {std::string(1000000 - round, 'x'), "end"};
    client.frames.clear();
    f.reactor.run_sync([&] {
      for (const std::string& frame : sent) f.connector->send(id, Chain(Slice::copy_of(frame)));
    });
    REQUIRE(f.until([&] { return client.frames.size() == sent.size() || client.why; }));
    CHECK((client.frames == sent));
  }
  f.reactor.run_sync([&] { CHECK(f.server.subjects == std::vector<std::string>{"CN=client\\, too"}); });
  f.reactor.run_sync([&] { f.connector->close(id); });
  CHECK(f.until([&] { return f.server.closed == 1; }));
}

TEST_CASE("handshakes count against the limits until they fail") {
  TlsFrameClient clients[2];
  TlsFramesFixture f;
  SocketClient silent(f.port);
  REQUIRE(f.until([&] { return f.connections->handshakes() == 1; }));
  SocketClient second(f.port);
  CHECK(second.closed_by_peer());  // only one handshake is allowed at a time
  silent.write("no TLS at all, and long enough to tell");
  CHECK(f.until([&] { return f.connections->handshakes() == 0; }));
  f.reactor.run_sync([&] {
    const ZkConnectionCounts counts = f.connections->take_counts();
    CHECK(counts.handshakes_failed == 1);
    CHECK(counts.handshakes_rejected == 1);
    CHECK(counts.rejected == 0);
    CHECK(f.server.accepted == 0);
  });
  // Both connection slots are free again.
  for (TlsFrameClient& c : clients) {
    f.reactor.run_sync([&] { f.connector->open("127.0.0.1", f.port, c, 1 << 20); });
    // With TLS 1.3 the client completes the handshake first.
    CHECK(f.until([&] { return c.connected && f.connections->handshakes() == 0; }));
  }
}
