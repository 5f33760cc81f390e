// Tests SocketServer with TLS, which reads ahead of the current frame.
#include <openssl/ssl.h>

#include "tests/unit/net/certificates.h"
#include "tests/unit/net/echo_service.h"

using namespace kz;
using namespace kz::net;
using net::test::Authority;
using net::test::eventually;
using net::test::framed;
using net::test::SocketClient;
using net::test::SocketServerFixture;

namespace {

KafkaListenOptions over_tls(Authority& ca) {
  tls::Settings settings;
  settings.key_store = ca.issue("server", "");
  settings.client_auth = tls::ClientAuth::kNone;
  KafkaListenOptions options;
  options.tls = {TlsContext::make(settings, TlsSide::kServer).value()};
  return options;
}

// A blocking OpenSSL client that disconnects without sending close_notify.
class BareTlsClient {
 public:
  explicit BareTlsClient(uint16_t port)
      : socket_(port), context_(SSL_CTX_new(TLS_client_method())), ssl_(SSL_new(context_)) {
    SSL_set_fd(ssl_, socket_.fd());
    REQUIRE(SSL_connect(ssl_) == 1);
  }
  ~BareTlsClient() {
    SSL_free(ssl_);
    SSL_CTX_free(context_);
  }
  BareTlsClient(const BareTlsClient&) = delete;
  BareTlsClient& operator=(const BareTlsClient&) = delete;
  void write(const std::string& bytes) {
    REQUIRE(SSL_write(ssl_, bytes.data(), static_cast<int>(bytes.size())) == static_cast<int>(bytes.size()));
  }
  std::string read(size_t n) {
    std::string out(n, '\0');
    for (size_t have = 0, got = 0; have < n; have += got) {
      REQUIRE(SSL_read_ex(ssl_, out.data() + have, n - have, &got) == 1);
    }
    return out;
  }

 private:
  SocketClient socket_;
  SSL_CTX* context_;
  SSL* ssl_;
};

}  // namespace

TEST_CASE("handshakes beyond the budget wait, and none is closed while they make progress") {
  Authority ca;
  KafkaListenOptions options = over_tls(ca);
  options.unauthenticated_bytes_max = 1;
  SocketServerFixture f(options);
  std::atomic<int> served = 0;
  {
    std::vector<std::jthread> clients;
    for (int i = 0; i < 10; ++i) {
      clients.emplace_back([&] {
        BareTlsClient client(f.port);
        client.write(framed("e"));
        served += client.read(5) == framed("e");
      });
    }
  }
  CHECK(served == 10);
}

TEST_CASE("a stalled handshake is closed when another waits for its memory" * doctest::test_suite("slow")) {
  Authority ca;
  KafkaListenOptions options = over_tls(ca);
  options.unauthenticated_bytes_max = TlsHandshakes::kHandshakeBytes;
  SocketServerFixture f(options);
  f.server.set_reactors_in_use(1);
  SocketClient stalled(f.port);
  stalled.write(std::string_view("\x16\x03\x01\x00\x04\x01\x02\x00\x00", 9));  // announces a ClientHello of 128 KiB
  REQUIRE(eventually([&] { return f.server.connections() == 1; }));

  BareTlsClient next(f.port);
  CHECK(stalled.readable(1000));  // its own timeout is much later
  CHECK(stalled.closed_by_peer());
  next.write(framed("e"));
  CHECK(next.read(5) == framed("e"));
}

TEST_CASE("a handshake may pause for connections.max.idle.ms") {
  Authority ca;
  KafkaListenOptions options = over_tls(ca);
  options.idle_ms = 50;
  SocketServerFixture f(options);
  SocketClient silent(f.port);
  CHECK(silent.readable(5000));  // the other ports allow 10 s
  CHECK(silent.closed_by_peer());
}

TEST_CASE("requests buffered in the TLS layer are processed after the peer disconnects") {
  Authority ca;
  SocketServerFixture f(over_tls(ca));
  const std::string waits = framed("h and the rest of a frame that is read by itself");
  {
    BareTlsClient client(f.port);
    client.write(framed("e") + waits.substr(0, 10));
    CHECK(client.read(5) == framed("e"));  // the next frame has been partly received
    client.write(waits.substr(10) + framed("n behind"));
    REQUIRE(eventually([&] { return f.service.held() == 1; }));
  }
  // After both reactors have served a later client, they have also seen the disconnect.
  for (int i = 0; i < 4; ++i) {
    BareTlsClient next(f.port);
    next.write(framed("e"));
    CHECK(next.read(5) == framed("e"));
  }
  f.service.release();
  CHECK(eventually([&] { return f.service.closed() == 5; }));
  CHECK(f.service.requests.load() == 7);
}
