// What the servers of an ensemble speak to each other on the election port, the quorum port and the observer master
// port: plain, TLS, or (on the side of the ports) both while an ensemble changes over. Source: QuorumX509Util,
// UnifiedServerSocket, X509Util.enableCertFileReloading @ 3.8.0.
#pragma once
#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "core/tls/settings.h"
#include "net/reactor.h"
#include "net/stream.h"
#include "net/tls/tls_handshake.h"

namespace kz::net {

struct QuorumTlsOptions {
  tls::Settings settings;   // ssl.quorum.*
  bool encrypted = false;   // sslQuorum: we connect with TLS, and our ports take nothing else
  bool plain_too = false;   // portUnification: our ports take both
  bool reload = false;      // sslQuorumReloadCertFiles: new connections use the files as they are by then
  Duration look = ms(500);  // how often to look whether they have changed
};

// Shared by the ports of a server. With `reload` all on the reactor's thread, the end too.
class QuorumTls {
 public:
  QuorumTls() = default;  // plain
  // Reads the stores. The error is one line that names the key, its value and the remedy.
  static std::expected<std::shared_ptr<const QuorumTls>, std::string> make(Reactor& reactor, QuorumTlsOptions options);
  ~QuorumTls();
  QuorumTls(const QuorumTls&) = delete;
  QuorumTls& operator=(const QuorumTls&) = delete;

  const TlsConfig& accepting() const { return accepting_; }
  const TlsConfig& connecting() const { return connecting_; }

 private:
  std::expected<void, std::string> load();
  void look_again();

  Reactor* reactor_ = nullptr;  // null: no files to look at
  QuorumTlsOptions options_;
  TlsConfig accepting_, connecting_;
  std::string seen_;  // the files when they were last read
  TimerId timer_ = 0;
};

// The connections that come to a port, until it is clear what they speak. Who is turned away is in the log.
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

// For a plain port: these are the first bytes of somebody who speaks TLS.
bool begins_tls(Bytes first);
inline constexpr const char* kTlsToPlainPort =
    "it speaks TLS, and this server does not (sslQuorum; portUnification lets both in)";

}  // namespace kz::net
