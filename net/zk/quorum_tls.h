// TLS between the servers of an ensemble, on the election, quorum and observer master ports. A port accepts plaintext,
// TLS, or both while the ensemble migrates (port unification).
// Source: QuorumX509Util, UnifiedServerSocket, X509Util.enableCertFileReloading @ 3.8.0.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/base/failure.h"
#include "core/tls/settings.h"
#include "net/file_job.h"
#include "net/reactor.h"
#include "net/stream.h"
#include "net/tls/tls_handshake.h"

namespace kz::net {

struct QuorumTlsOptions {
  tls::Settings settings;              // ssl.quorum.*
  bool encrypted = false;              // sslQuorum: connect with TLS, and require it on our ports
  bool allow_plaintext = false;        // portUnification: our ports accept both TLS and plaintext
  bool reverse_dns_on_accept = true;   // replaces settings.reverse_dns_lookup for the servers that connect to our ports
  bool reload = false;                 // sslQuorumReloadCertFiles: new connections use changed stores
  Duration reload_interval = ms(500);  // how often to check the stores for changes
};

// Shared by all ports of a server. If `reload` is set, use and destroy it only on the reactor's thread.
class QuorumTls {
 public:
  QuorumTls() = default;  // plaintext
  // Loads the key store and the trust store. The error is one line that names the configuration key, its value and the
  // fix.
  static Fallible<std::shared_ptr<const QuorumTls>> make(Reactor& reactor, QuorumTlsOptions options);
  ~QuorumTls();
  QuorumTls(const QuorumTls&) = delete;
  QuorumTls& operator=(const QuorumTls&) = delete;

  const TlsConfig& accepting() const { return contexts_.accepting; }
  const TlsConfig& connecting() const { return contexts_.connecting; }

 private:
  struct Contexts {
    TlsConfig accepting, connecting;
  };
  static Fallible<Contexts> load(const QuorumTlsOptions& options);
  void schedule_reload();
  void on_fingerprint(std::string fingerprint);

  Reactor* reactor_ = nullptr;  // null if reloading is disabled
  QuorumTlsOptions options_;
  Contexts contexts_;
  std::string fingerprint_;         // the fingerprint of the files when they were last loaded
  std::string failed_fingerprint_;  // so that each error is logged once
  TimerId timer_ = 0;
  std::optional<FileJob> job_;
};

// Runs the TLS handshake, if any, on accepted connections and passes on the resulting streams. Failures are logged.
class QuorumAcceptor {
 public:
  using OnStream = std::function<void(std::shared_ptr<Stream>, const std::string& ip)>;
  QuorumAcceptor(Reactor& reactor, std::shared_ptr<const QuorumTls> tls, OnStream on_stream)
      : reactor_(reactor), tls_(std::move(tls)), on_stream_(std::move(on_stream)), handshakes_(reactor) {}
  void accept(int fd, const Address& from);

 private:
  Reactor& reactor_;
  std::shared_ptr<const QuorumTls> tls_;
  OnStream on_stream_;
  TlsHandshakes handshakes_;
};

// Returns true if the bytes start a TLS handshake. Used to diagnose a TLS peer on a plaintext port.
bool begins_tls(Bytes first);
inline constexpr const char* kTlsToPlainPort =
    "the peer uses TLS and this server does not; set sslQuorum, or portUnification to accept both";

}  // namespace kz::net
