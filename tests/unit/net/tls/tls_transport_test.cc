// Tests TlsTransport against a plain OpenSSL client over a socket pair, on one thread: buffering, batching of records,
// key updates and shutdown.
#include <doctest/doctest.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/hmac.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>

#include "net/send_queue.h"
#include "net/tls/tls.h"
#include "tests/unit/net/certificates.h"

using namespace kz;
using namespace kz::net;
using net::test::Authority;

namespace {

struct SocketPair {
  explicit SocketPair(int type) {
    REQUIRE(::socketpair(AF_UNIX, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds.data()) == 0);
  }
  ~SocketPair() {
    for (const int fd : fds) ::close(fd);
  }
  std::array<int, 2> fds{};
};

std::shared_ptr<const TlsContext> server_context(Authority& ca, const char* protocol) {
  tls::Settings settings;
  settings.protocol = protocol;
  settings.key_store = ca.issue("server", "");
  settings.client_auth = tls::ClientAuth::kNone;
  auto context = TlsContext::make(settings, TlsSide::kServer);
  REQUIRE_MESSAGE(context, context.error().text());
  return *context;
}

// A TlsTransport server and an OpenSSL client that have completed their handshake.
struct TlsPair {
  TlsPair(const TlsContext& context, const char* suites = nullptr)
      : server(context, sockets.fds[0]), client_context(SSL_CTX_new(TLS_client_method())) {
    if (suites) REQUIRE(SSL_CTX_set_ciphersuites(client_context, suites) == 1);
    SSL_CTX_set_keylog_callback(client_context, [](const SSL* ssl, const char* line) {
      if (const std::string_view l = line; l.starts_with("CLIENT_TRAFFIC_SECRET_0 ")) {
        static_cast<TlsPair*>(SSL_get_app_data(ssl))->secret = l.substr(l.rfind(' ') + 1);
      }
    });
    client = SSL_new(client_context);
    SSL_set_app_data(client, this);
    SSL_set_fd(client, sockets.fds[1]);
    SSL_set_connect_state(client);
    for (int done = 0; done < 2;) {
      done = SSL_do_handshake(client) == 1 ? 1 : 0;
      const auto step = server.handshake();
      REQUIRE(step);
      if (*step == TlsTransport::Step::kDone) ++done;
    }
  }
  ~TlsPair() {
    SSL_free(client);
    SSL_CTX_free(client_context);
  }
  // Appends all data that the client can read without blocking.
  void read_into(std::string& out) {
    std::array<char, 20000> buffer;
    size_t n = 0;
    while (SSL_read_ex(client, buffer.data(), buffer.size(), &n) == 1) out.append(buffer.data(), n);
  }

  SocketPair sockets{SOCK_STREAM};
  TlsTransport server;
  SSL_CTX* client_context;
  SSL* client;
  std::string secret;  // the client's TLS 1.3 traffic secret, in hex
};

// Builds the client's first record after the handshake, with content that OpenSSL would not send (RFC 8446, 5.2 and
// 7.1).
std::string handshake_record(const std::string& secret, std::string content) {
  std::array<unsigned char, 32> key{};
  size_t size = 0;
  REQUIRE(OPENSSL_hexstr2buf_ex(key.data(), key.size(), &size, secret.c_str(), '\0') == 1);
  const auto derived = [&key](const std::string& label, char length) {
    const std::string info = std::string{0, length, static_cast<char>(label.size())} + label + std::string("\0\1", 2);
    std::array<unsigned char, 32> out{};
    HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(info.data()),
         info.size(), out.data(), nullptr);
    return out;
  };
  content += '\x16';
  std::string record = std::string("\x17\x03\x03\0", 4) + static_cast<char>(content.size() + 16);
  std::array<unsigned char, 64> sealed{};
  int n = 0;
  const std::unique_ptr<EVP_CIPHER_CTX, tls::Freed<EVP_CIPHER_CTX_free>> cipher(EVP_CIPHER_CTX_new());
  EVP_EncryptInit_ex(cipher.get(), EVP_aes_128_gcm(), nullptr, derived("tls13 key", 16).data(),
                     derived("tls13 iv", 12).data());
  EVP_EncryptUpdate(cipher.get(), nullptr, &n, reinterpret_cast<const unsigned char*>(record.data()), 5);
  EVP_EncryptUpdate(cipher.get(), sealed.data(), &n, reinterpret_cast<const unsigned char*>(content.data()),
                    static_cast<int>(content.size()));
  EVP_EncryptFinal_ex(cipher.get(), sealed.data() + n, &n);
  EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_AEAD_GET_TAG, 16, sealed.data() + content.size());
  return record.append(reinterpret_cast<const char*>(sealed.data()), content.size() + 16);
}

std::string some_content(size_t size) {
  std::string out(size, '\0');
  for (size_t i = 0; i < size; ++i) out[i] = static_cast<char>(i * 131 >> 9);
  return out;
}

}  // namespace

TEST_CASE("several records are written or read with one system call") {
  SocketPair packets(SOCK_SEQPACKET);  // each system call is one packet
  TlsSocket ours(packets.fds[0]);
  const std::unique_ptr<BIO, tls::Freed<BIO_free_all>> bio(ours.make_bio());
  const std::string record = some_content(16406);
  std::string all;
  for (int i = 0; i < 4; ++i) {
    REQUIRE_FALSE(ours.full());
    REQUIRE(BIO_write(bio.get(), record.data(), static_cast<int>(record.size())) == static_cast<int>(record.size()));
    all += record;
  }
  std::string packet(all.size() + 1, '\0');
  CHECK(::recv(packets.fds[1], packet.data(), packet.size(), 0) == -1);
  CHECK(ours.unsent() == all.size());
  REQUIRE(ours.push() == size_t{0});
  CHECK(ours.unsent() == 0);
  CHECK(::recv(packets.fds[1], packet.data(), packet.size(), 0) == static_cast<ssize_t>(all.size()));
  packet.resize(all.size());
  CHECK((packet == all));

  REQUIRE(::send(packets.fds[1], all.data(), all.size(), 0) == static_cast<ssize_t>(all.size()));
  ::shutdown(packets.fds[1], SHUT_WR);
  std::string read;
  std::array<char, 5000> buffer;
  int n = 0;
  while ((n = BIO_read(bio.get(), buffer.data(), buffer.size())) > 0) read.append(buffer.data(), size_t(n));
  CHECK((read == all));
  CHECK(n == 0);
  CHECK(BIO_eof(bio.get()) == 1);
  CHECK(ours.failure()->code == Errc::kDisconnected);
}

TEST_CASE("input is still received while the send queue is blocked") {
  Authority ca;
  for (const char* protocol : {"TLSv1.2", "TLSv1.3"}) {
    CAPTURE(protocol);
    const auto context = server_context(ca, protocol);
    TlsPair pair(*context);
    CHECK(pair.server.protocol() == std::string_view(protocol));
    const std::string content = some_content(3 << 20);
    const kz::test::TempDir folder;
    const int file = ::open((folder.path + "/log").c_str(), O_CREAT | O_RDWR | O_CLOEXEC, 0600);
    REQUIRE(::pwrite(file, content.data(), content.size(), 0) == static_cast<ssize_t>(content.size()));

    SendQueue queue;
    std::string scratch(256 << 10, '\0');
    const auto flush = [&] {
      REQUIRE(queue.flush(pair.server, {reinterpret_cast<std::byte*>(scratch.data()), scratch.size()}));
    };
    Chain response;
    response.append(Slice::copy_of("head"));
    response.append(FileSlice{file, 0, static_cast<int64_t>(content.size()), nullptr});
    queue.push_raw(std::move(response));
    flush();
    CHECK_FALSE(queue.empty());

    // The client sends another request without reading. With TLS 1.3 it also requests a key update.
    if (protocol == std::string_view("TLSv1.3")) REQUIRE(SSL_key_update(pair.client, SSL_KEY_UPDATE_REQUESTED) == 1);
    size_t n = 0;
    REQUIRE(SSL_write_ex(pair.client, "next", 4, &n) == 1);
    std::array<std::byte, 100> request;
    REQUIRE(pair.server.receive(request) == size_t{4});
    CHECK(as_text(Bytes(request).first(4)) == "next");
    queue.push_raw(Chain(Slice::copy_of("tail")));

    std::string received;
    while (!queue.empty()) {
      pair.read_into(received);
      flush();
    }
    pair.server.send_close_notify();
    pair.read_into(received);
    CHECK((received == "head" + content + "tail"));
    CHECK(SSL_get_shutdown(pair.client) == SSL_RECEIVED_SHUTDOWN);
    ::close(file);
  }
}

TEST_CASE("bytes buffered in the transport count as unsent") {
  Authority ca;
  const auto context = server_context(ca, "TLSv1.3");
  TlsPair pair(*context);
  // The content fits into the transport's buffer but not into the socket's.
  const int small = 1;
  REQUIRE(::setsockopt(pair.sockets.fds[0], SOL_SOCKET, SO_SNDBUF, &small, sizeof small) == 0);
  const std::string content = some_content(100'000);
  SendQueue queue;
  queue.push_raw(Chain(Slice::copy_of(content)));
  std::string received;
  int rounds = 0;
  do {
    REQUIRE(queue.flush(pair.server, {}));
    if (rounds++ == 0) CHECK(queue.bytes() > 0);
    pair.read_into(received);
  } while (!queue.empty());
  pair.read_into(received);
  CHECK((received == content));
}

TEST_CASE("a client that sent close_notify still receives its responses and a close_notify") {
  Authority ca;
  for (const char* protocol : {"TLSv1.2", "TLSv1.3"}) {
    CAPTURE(protocol);
    const auto context = server_context(ca, protocol);
    TlsPair pair(*context);
    size_t n = 0;
    REQUIRE(SSL_write_ex(pair.client, "last", 4, &n) == 1);
    REQUIRE(SSL_shutdown(pair.client) == 0);
    std::array<std::byte, 100> request;
    REQUIRE(pair.server.receive(request) == size_t{4});  // close_notify has already arrived
    SendQueue queue;
    queue.push_raw(Chain(Slice::copy_of("answer")));
    REQUIRE(queue.flush(pair.server, {}));
    CHECK(queue.empty());
    const auto end = pair.server.receive(request);
    REQUIRE_FALSE(end);
    CHECK(end.error().code == Errc::kDisconnected);
    pair.server.send_close_notify();
    std::string received;
    pair.read_into(received);
    CHECK(received == "answer");
    CHECK(SSL_shutdown(pair.client) == 1);
  }
}

TEST_CASE("sending fails if the client stops in the middle of a handshake message") {
  Authority ca;
  const auto context = server_context(ca, "TLSv1.3");
  TlsPair pair(*context);
  const std::string record = handshake_record(pair.secret, std::string("\x18\0\0\1", 4));  // an incomplete KeyUpdate
  REQUIRE(::send(pair.sockets.fds[1], record.data(), record.size(), 0) == static_cast<ssize_t>(record.size()));
  std::array<std::byte, 100> request;
  REQUIRE(pair.server.receive(request) == size_t{0});
  SendQueue queue;
  queue.push_raw(Chain(Slice::copy_of("answer")));
  const auto sent = queue.flush(pair.server, {});
  REQUIRE_FALSE(sent);  // waiting for a writable socket would spin
  CHECK(sent.error().code == kTlsRejected);
}

TEST_CASE("a flood of key updates does not starve other connections") {
  Authority ca;
  const auto context = server_context(ca, "TLSv1.3");
  TlsPair pair(*context);
  for (int i = 0; i < 150; ++i) {  // about as many packets as a socket pair holds
    REQUIRE(SSL_key_update(pair.client, SSL_KEY_UPDATE_NOT_REQUESTED) == 1);
    REQUIRE(SSL_do_handshake(pair.client) == 1);
  }
  size_t n = 0;
  REQUIRE(SSL_write_ex(pair.client, "data", 4, &n) == 1);
  std::array<std::byte, 100> request;
  int turns = 0;
  for (n = 0; n == 0; ++turns) {
    const auto got = pair.server.receive(request);
    REQUIRE(got);
    n = *got;
    if (n == 0) REQUIRE(pair.server.read_when() == Watch::When::kNow);
  }
  CHECK(n == 4);
  CHECK(turns > 3);
  CHECK(pair.server.read_when() == Watch::When::kReadable);
}

TEST_CASE("the fastest cipher suite that the client supports is chosen") {
  Authority ca;
  const auto context = server_context(ca, "TLSv1.3");
  TlsPair ours(*context, "TLS_AES_256_GCM_SHA384:TLS_AES_128_GCM_SHA256");
  CHECK(ours.server.cipher() == std::string_view("TLS_AES_128_GCM_SHA256"));
  TlsPair theirs(*context, "TLS_AES_256_GCM_SHA384");
  CHECK(theirs.server.cipher() == std::string_view("TLS_AES_256_GCM_SHA384"));
}
