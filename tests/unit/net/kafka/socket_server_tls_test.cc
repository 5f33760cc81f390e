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

std::string client_hello() {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()), &SSL_CTX_free);
  const std::unique_ptr<SSL, decltype(&SSL_free)> ssl(SSL_new(context.get()), &SSL_free);
  SSL_set_bio(ssl.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  SSL_connect(ssl.get());
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(SSL_get_wbio(ssl.get()), &bytes);
  return {bytes, static_cast<size_t>(size)};
}

KafkaListenOptions with_one_handshake(Authority& ca) {
  KafkaListenOptions options = over_tls(ca);
  options.handshake_bytes_max = TlsHandshakes::kHandshakeBytes;
  return options;
}

bool is_served(uint16_t port) {
  BareTlsClient client(port);
  client.write(framed("e"));
  return client.read(5) == framed("e");
}

// Whether the server has responded to the ClientHello and keeps the connection open.
bool is_in_handshake(SocketClient& client) {
  if (!client.readable(60'000)) return false;
  pollfd closed{client.fd(), POLLRDHUP, 0};
  return ::poll(&closed, 1, 0) == 0;
}

}  // namespace

TEST_CASE("handshakes beyond the budget wait, and none is closed while they make progress") {
  Authority ca;
  KafkaListenOptions options = over_tls(ca);
  options.handshake_bytes_max = 1;
  SocketServerFixture f(options);
  std::atomic<int> served = 0;
  {
    std::vector<std::jthread> clients;
    for (int i = 0; i < 10; ++i) clients.emplace_back([&] { served += is_served(f.port); });
  }
  CHECK(served == 10);
}

TEST_CASE("a stalled handshake is closed when another waits for its memory, whatever it sends" *
          doctest::test_suite("slow")) {
  Authority ca;
  SocketServerFixture f(with_one_handshake(ca));
  f.server.set_reactors_in_use(1);
  SocketClient stalled(f.port);
  stalled.write(client_hello());
  REQUIRE(is_in_handshake(stalled));

  // It begins a record of 16 KiB, and always has another byte of it on the way.
  stalled.write(std::string_view("\x17\x03\x03\x40\x00", 5));
  const std::jthread trickle([&](const std::stop_token& stop) {
    while (!stop.stop_requested() && stalled.write("x")) std::this_thread::sleep_for(ms(20));
  });
  CHECK(is_served(f.port));
  CHECK(eventually([&] { return !is_in_handshake(stalled); }));
}

TEST_CASE("a connection without a whole ClientHello takes no part of the budget") {
  Authority ca;
  SocketServerFixture f(with_one_handshake(ca));
  f.server.set_reactors_in_use(1);
  const std::string hello = client_hello();
  std::string in_small_records;
  for (const char byte : hello.substr(5)) in_small_records += std::string("\x16\x03\x01\x00\x01", 5) + byte;

  for (const std::string& whole : {hello, in_small_records}) {
    for (const size_t sent : {size_t{1}, size_t{6}, size_t{24}, whole.size() - 1}) {
      CAPTURE(sent);
      SocketClient slow(f.port);
      slow.write(whole.substr(0, sent));
      CHECK(is_served(f.port));
      CHECK(is_served(f.port));  // the first one may have been ahead of it
      slow.write(whole.substr(sent));
      CHECK(is_in_handshake(slow));
    }
  }
}

TEST_CASE("a connection that is closed in its ClientHello is released") {
  Authority ca;
  SocketServerFixture f(over_tls(ca));
  SocketClient client(f.port);
  client.write(client_hello().substr(0, 20));
  REQUIRE(eventually([&] { return f.server.connections() == 1; }));
  client.close();
  CHECK(eventually([&] { return f.server.connections() == 0; }));
}

TEST_CASE("a connection that can have no whole ClientHello is closed at once") {
  Authority ca;
  SocketServerFixture f(over_tls(ca));
  for (const std::string_view first : {std::string_view("\x16\x03\x01\x00\x00\x17\x03\x03\x00\x20", 10),
                                       std::string_view("\x16\x03\x01\xff\xff", 5)}) {
    SocketClient client(f.port);
    client.write(first);
    CHECK(client.closed_by_peer());
  }
}

TEST_CASE("a waiting connection is released when its client has given up") {
  Authority ca;
  SocketServerFixture f(with_one_handshake(ca));
  f.server.set_reactors_in_use(1);
  SocketClient stalled(f.port), waiting(f.port);
  stalled.write(client_hello());
  REQUIRE(is_in_handshake(stalled));
  waiting.write(client_hello());
  ::shutdown(waiting.fd(), SHUT_WR);
  CHECK(waiting.closed_by_peer());  // without a ServerHello, which it would get in its turn
}

TEST_CASE("each listener has its own budget for handshakes") {
  Authority ca;
  KafkaListenOptions options = with_one_handshake(ca);
  SocketServerFixture f(options);
  f.server.set_reactors_in_use(1);
  options.name = "BROKERS";
  options.host = "127.0.0.1";
  options.port = 0;
  const uint16_t other_port = f.server.bind(options).value();

  SocketClient stalled(f.port);
  stalled.write(client_hello());
  REQUIRE(is_in_handshake(stalled));
  CHECK(is_served(other_port));
  CHECK(is_in_handshake(stalled));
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
