// TLS by OpenSSL: TlsContext is what a port or a client is set up with once, TlsTransport is one connection's end of
// it. How a socket becomes one is in tls_handshake.h.
#pragma once
#include <openssl/ssl.h>

#include <expected>
#include <memory>
#include <string>

#include "core/tls/settings.h"
#include "net/tls/tls_socket.h"
#include "net/transport.h"
#include "net/watch.h"

namespace kz::net {

// One side does not accept the other: its certificate, its protocol, its bytes. Error::what is the reason.
inline constexpr Errc kTlsRefused = Errc::kPermission;

inline constexpr const char* kNoTls = "the other side does not speak TLS";

enum class TlsSide : uint8_t { kServer, kClient };

// Immutable; shared by all threads.
class TlsContext {
 public:
  // Reads the stores. The error is one line that names the key, its value and the remedy.
  static std::expected<std::shared_ptr<const TlsContext>, std::string> make(const tls::Settings& settings,
                                                                            TlsSide side);
  // Applies to the contexts that are made from now on, in the whole process. Any thread.
  static void set_jvm_defaults(tls::JvmDefaults defaults);
  // The verify callback of every context.
  static int verify(int accepted, X509_STORE_CTX* chain);
  ~TlsContext() { SSL_CTX_free(context_); }
  TlsContext(const TlsContext&) = delete;
  TlsContext& operator=(const TlsContext&) = delete;

  TlsSide side() const { return side_; }
  const tls::Settings& settings() const { return settings_; }  // without passwords
  SSL_CTX* get() const { return context_; }

 private:
  TlsContext(tls::Settings settings, TlsSide side);
  std::expected<void, std::string> set_protocols();
  std::expected<void, std::string> set_ciphers();
  std::expected<void, std::string> set_key();
  std::expected<void, std::string> set_trust();

  tls::Settings settings_;
  TlsSide side_;
  SSL_CTX* context_;
};

// Bytes cross after handshake() said kDone. Renegotiation is refused.
class TlsTransport final : public Transport {
 public:
  // The descriptor is a connected, non-blocking stream socket owned by the caller. The context may go before.
  TlsTransport(const TlsContext& context, int fd);
  ~TlsTransport() override { SSL_free(ssl_); }
  TlsTransport(const TlsTransport&) = delete;
  TlsTransport& operator=(const TlsTransport&) = delete;

  // Before the handshake, as a client: which of the names behind the address is meant.
  void ask_for(const std::string& host);

  enum class Step : uint8_t { kDone, kWaitsToRead, kWaitsToWrite };
  // kTlsRefused with the reason, kDisconnected.
  Result<Step> handshake();

  // A short read is followed by a wait, as without TLS. The socket's next event may not tell of what is left here: wait
  // as read_when() says.
  Result<size_t> receive(MutableBytes into) override;
  Watch::When read_when() const { return read_when_; }
  // Bytes that the socket no longer has and receive() has not given yet.
  bool holds_received() const { return socket_.unread() > 0 || SSL_pending(ssl_) > 0; }
  // Encrypts and holds what the buffer of the socket has room for; flush() sends it.
  Result<size_t> send(std::span<const iovec> pieces, bool more) override;
  Result<size_t> flush() override;
  Result<size_t> send_file(int fd, int64_t position, size_t size) override;
  bool sends_file(int64_t) const override { return false; }
  // Tells the peer that this is the end, if the socket takes it at once. The descriptor must still be open.
  void say_goodbye();

  X509* peer_certificate() const { return SSL_get0_peer_certificate(ssl_); }  // null: none
  std::string peer_subject() const;  // as openssl prints it, for logs; also when it was not accepted
  const char* protocol() const { return SSL_get_version(ssl_); }
  const char* cipher() const { return SSL_get_cipher_name(ssl_); }

 private:
  Error error_of(int why);
  Error broken(Error why);
  static int note_refused(int accepted, X509_STORE_CTX* chain);

  TlsSocket socket_;
  SSL* ssl_;
  Watch::When read_when_ = Watch::When::kNow;  // the handshake may have read beyond its end
  bool failed_ = false;
  Error failure_;
  std::string refused_subject_;
};

}  // namespace kz::net
