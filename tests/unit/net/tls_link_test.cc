// Framed connections over TLS: TcpConnector to a ZkServerConnections. What the socket has given and the frames have not yet taken
// must come, whatever is paused meanwhile.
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

struct Server final : ZkLinkHandler {
  void on_accept(ConnId, const std::string&, uint16_t) override { ++accepted; }
  void on_secured(ConnId, const std::string& name) override { subjects.push_back(name); }
  void on_four_letter(ConnId c, const std::string&, const std::string&) override {
    link->send_text_and_close(c, "text");
  }
  // Each frame makes the connection wait, as a request that is executed does.
  void on_frame(ConnId c, Slice f) override {
    link->pause(c);
    link->send(c, f);
    reactor->post([this, c] { link->resume(c); });
  }
  void on_closed(ConnId, Error) override { ++closed; }
  Reactor* reactor = nullptr;
  ZkServerConnections* link = nullptr;
  int accepted = 0, closed = 0;
  std::vector<std::string> subjects;
};

struct TlsLinkClient final : ConnectionHandler {
  void on_connected(ConnId) override { connected = true; }
  void on_frame(ConnId, Slice f) override { frames.emplace_back(f.text()); }
  void on_closed(ConnId, Error w, std::string) override { why = w; }
  bool connected = false;
  std::optional<Error> why;
  std::vector<std::string> frames;
};

TlsConfig use(const tls::StoreSettings& key, const tls::StoreSettings& trust, TlsSide side) {
  tls::Settings settings;
  settings.key_store = key;
  settings.trust_store = trust;
  settings.protocol = "TLSv1.3";
  return {TlsContext::make(settings, side).value()};
}

struct TlsLinkFixture {
  TlsLinkFixture() {
    reactor.start_thread();
    reactor.run_sync([&] {
      link = std::make_unique<ZkServerConnections>(reactor, server);
      server.reactor = &reactor;
      server.link = link.get();
      ZkListenOptions options;
      options.host = "127.0.0.1";
      options.port = 0;
      options.max_per_ip = 2;
      options.handshakes_max = 1;
      options.tls = use(ca.issue("server", "IP:127.0.0.1"), ca.trust(), TlsSide::kServer);
      port = link->listen(options).value();
      ConnectorOptions out;
      out.connect_timeout = net::test::kNever;
      out.tls = use(ca.issue("client, too", ""), ca.trust(), TlsSide::kClient);
      connector = std::make_unique<TcpConnector>(reactor, std::move(out));
    });
  }
  ~TlsLinkFixture() {
    reactor.run_sync([&] {
      connector.reset();
      link.reset();
    });
  }
  template <class F>
  bool until(F condition) {
    return eventually_on(reactor, condition);
  }

  Authority ca;
  Reactor reactor{"tls-link"};
  Server server;
  std::unique_ptr<ZkServerConnections> link;
  std::unique_ptr<TcpConnector> connector;
  uint16_t port = 0;
};

}  // namespace

TEST_CASE("frames of all sizes cross TLS in their order, also when each one makes the connection wait") {
  TlsLinkClient client;
  TlsLinkFixture f;
  ConnId id = 0;
  f.reactor.run_sync([&] { id = f.connector->open("127.0.0.1", f.port, client, 1 << 20); });
  REQUIRE(f.until([&] { return client.connected; }));
  // No more at a time than both sides take without being read: neither reads while much waits to be sent.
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
  TlsLinkClient clients[2];
  TlsLinkFixture f;
  SocketClient silent(f.port);
  REQUIRE(f.until([&] { return f.link->handshakes() == 1; }));
  SocketClient second(f.port);
  CHECK(second.closed_by_peer());  // one at a time
  silent.write("no TLS at all, and long enough to tell");
  CHECK(f.until([&] { return f.link->handshakes() == 0; }));
  f.reactor.run_sync([&] {
    const ZkLinkCounts counts = f.link->take_counts();
    CHECK(counts.handshakes_failed == 1);
    CHECK(counts.handshakes_rejected == 1);
    CHECK(counts.rejected == 0);
    CHECK(f.server.accepted == 0);
  });
  // Both places are free again.
  for (TlsLinkClient& c : clients) {
    f.reactor.run_sync([&] { f.connector->open("127.0.0.1", f.port, c, 1 << 20); });
    // With TLS 1.3 the client is through first.
    CHECK(f.until([&] { return c.connected && f.link->handshakes() == 0; }));
  }
}
