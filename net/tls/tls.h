// TLS on top of OpenSSL. TlsContext holds the configuration of a listener or a client. TlsTransport encrypts one
// connection. tls_handshake.h runs the handshake on a new socket.
#pragma once
#include <openssl/ssl.h>

#include <memory>
#include <string>

#include "core/base/failure.h"
#include "core/tls/settings.h"
#include "net/tls/tls_socket.h"
#include "net/transport.h"
#include "net/watch.h"

namespace kz::net {

// The error code for any TLS failure, such as a rejected certificate or a protocol mismatch. Error::what is the reason.
inline constexpr Errc kTlsRejected = Errc::kPermission;

inline constexpr const char* kNoTls = "the peer does not use TLS";

enum class TlsSide : uint8_t { kServer, kClient };

// Immutable and thread-safe.
class TlsContext {
 public:
  // Loads the key store and the trust store. The error is one line that names the configuration key, its value and the
  // fix.
  static Fallible<std::shared_ptr<const TlsContext>> make(const tls::Settings& settings, TlsSide side);
  // Applies to all contexts that the process creates afterward. Thread-safe.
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
  Fallible<void> set_protocols();
  Fallible<void> set_ciphers();
  Fallible<void> set_key();
  Fallible<void> set_trust();

  tls::Settings settings_;
  TlsSide side_;
  SSL_CTX* context_;
};

// Data can be exchanged after handshake() has returned kDone. Renegotiation is rejected. Not thread-safe.
class TlsTransport final : public Transport {
 public:
  // `fd` is a connected, non-blocking stream socket that the caller owns. The context may be destroyed first.
  TlsTransport(const TlsContext& context, int fd);
  ~TlsTransport() override { SSL_free(ssl_); }
  TlsTransport(const TlsTransport&) = delete;
  TlsTransport& operator=(const TlsTransport&) = delete;

  // Sets the server name indication (SNI). Clients call it before the handshake.
  void set_server_name(const std::string& host);

  enum class Step : uint8_t { kDone, kWaitsToRead, kWaitsToWrite };
  // Advances the handshake. Fails with kTlsRejected and the reason, or with kDisconnected.
  Result<Step> handshake();

  // Input may remain buffered here without the socket being readable. After each call, wait for the event that
  // read_when() returns.
  Result<size_t> receive(MutableBytes into) override;
  Watch::When read_when() const { return read_when_; }
  // Returns true if input has been read from the socket but not yet returned by receive().
  bool has_buffered_input() const { return socket_.unread() > 0 || SSL_pending(ssl_) > 0; }
  // Encrypts as much as fits into the output buffer. flush() writes the buffer to the socket.
  Result<size_t> send(std::span<const iovec> pieces, bool more) override;
  Result<size_t> flush() override;
  Result<size_t> send_file(int fd, int64_t position, size_t size) override;
  bool sends_file(int64_t) const override { return false; }
  // Sends close_notify if that is possible without blocking. The file descriptor must still be open.
  void send_close_notify();

  X509* peer_certificate() const { return SSL_get0_peer_certificate(ssl_); }  // null if the peer sent none
  std::string peer_subject() const;  // in OpenSSL's format, for logs; also available for a rejected certificate
  const char* protocol() const { return SSL_get_version(ssl_); }
  const char* cipher() const { return SSL_get_cipher_name(ssl_); }

 private:
  Error error_of(int why);
  Error broken(Error why);
  static int record_rejected_subject(int accepted, X509_STORE_CTX* chain);

  TlsSocket socket_;
  SSL* ssl_;
  Watch::When read_when_ = Watch::When::kNow;  // the handshake may have buffered application data
  bool failed_ = false;
  Error failure_;
  std::string rejected_subject_;
};

}  // namespace kz::net
