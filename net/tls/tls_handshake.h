// TlsHandshakes: from a connected socket to one that speaks TLS and whose peer is who it should be, both sides. With
// port unification the first byte decides between TLS and plain.
// Source: UnifiedServerSocket.java, NettyServerCnxnFactory.DualModeSslHandler, ZKTrustManager.java @ 3.8.0.
// Owner: the reactor's thread.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "core/base/result.h"
#include "net/reactor.h"
#include "net/socket.h"
#include "net/tls/tls.h"

namespace kz::net {

// How a port takes its connections, or a client makes them.
struct TlsConfig {
  std::shared_ptr<const TlsContext> context;  // null: plain
  bool plain_too = false;                     // port unification
  explicit operator bool() const { return context != nullptr; }
};

// What a Connection or a Stream is made from.
struct SecuredSocket {
  int fd = -1;                        // the receiver's to close
  std::unique_ptr<TlsTransport> tls;  // null: plain
};

struct TlsPeer {
  Address address;
  std::string host;  // as it was dialled; empty for who connected to us
};

class TlsHandshakes {
 public:
  // kTlsRefused, kDisconnected, kTimeout; the socket is closed then. On the server's side the reason is in the log
  // already.
  using Done = std::move_only_function<void(Result<SecuredSocket>)>;

  explicit TlsHandshakes(Reactor& reactor) : reactor_(reactor) {}
  ~TlsHandshakes();  // closes what is under way, without a call
  TlsHandshakes(const TlsHandshakes&) = delete;
  TlsHandshakes& operator=(const TlsHandshakes&) = delete;

  // fd: connected, non-blocking; taken over. Without TLS, done is called here and now; else in a later event.
  void start(int fd, const TlsConfig& use, TlsPeer peer, Done done);
  size_t size() const { return attempts_.size(); }  // under way

 private:
  struct Attempt;
  void step(uint64_t id);
  void detect(Attempt& attempt);
  void check_name(Attempt& attempt);
  void end(uint64_t id, Status outcome);
  void complain(const Attempt& attempt, const Error& why);

  Reactor& reactor_;
  std::map<uint64_t, std::shared_ptr<Attempt>> attempts_;
  uint64_t last_id_ = 0;
  std::map<std::string, TimePoint> said_;  // who was turned away why, and when that was in the log
};

}  // namespace kz::net
