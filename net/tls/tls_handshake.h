// TlsHandshakes runs TLS handshakes, including hostname verification, on connected client or server sockets. With port
// unification, the first byte selects TLS or plaintext. Use it only on the reactor's thread.
// The handshakes of a server have a memory budget. A client needs none of it until its whole ClientHello is in the
// socket's buffer. Beyond the budget, new clients wait, and a handshake that has run for 5 s is closed for them.
// Source: UnifiedServerSocket.java, NettyServerCnxnFactory.DualModeSslHandler, ZKTrustManager.java @ 3.8.0.
#pragma once
#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "core/base/result.h"
#include "net/reactor.h"
#include "net/socket.h"
#include "net/tls/tls.h"
#include "net/warning_interval.h"

namespace kz::net {

// The TLS configuration of a listener or a client.
struct TlsConfig {
  std::shared_ptr<const TlsContext> context;  // null for plaintext
  bool allow_plaintext = false;               // port unification: also accept plaintext
  explicit operator bool() const { return context != nullptr; }
};

// A socket that is ready for use by a Connection or a Stream.
struct SecuredSocket {
  int fd = -1;                        // the receiver must close it
  std::unique_ptr<TlsTransport> tls;  // null for plaintext
};

struct TlsPeer {
  Address address;
  std::string host;  // the host name used to connect; empty for an accepted connection
};

class TlsHandshakes {
 public:
  // On an error (kTlsRejected, kDisconnected or kTimeout) the socket has been closed. A server has already logged why.
  using Done = std::move_only_function<void(Result<SecuredSocket>)>;

  // What a client can make a server hold for one handshake. OpenSSL allocates the announced size of a message, up to
  // 128 KiB and a third more, as soon as it has the header. Its state and its record buffers take the rest.
  static constexpr size_t kHandshakeBytes = 256 << 10;
  static constexpr size_t kDefaultBudgetBytes = 64 << 20;

  explicit TlsHandshakes(Reactor& reactor) : reactor_(reactor) {}
  ~TlsHandshakes();  // aborts the handshakes in progress without calling their callbacks
  TlsHandshakes(const TlsHandshakes&) = delete;
  TlsHandshakes& operator=(const TlsHandshakes&) = delete;

  // Takes ownership of `fd`, which must be connected and non-blocking. Calls `done` immediately for plaintext, and in a
  // later event for TLS.
  void start(int fd, const TlsConfig& config, TlsPeer peer, Done done);
  size_t size() const { return attempts_.size(); }  // handshakes in progress
  // Ends the oldest handshake of the client_network() that has the most, with kDisconnected. Requires size() > 0.
  void evict();
  // Sets the budget. One handshake always fits.
  void set_memory_limit(size_t bytes) { running_max_ = std::max<size_t>(bytes / kHandshakeBytes, 1); }
  // Sets how long later handshakes may take while there is memory for all.
  void set_timeout(Duration timeout) { timeout_ = timeout; }

 private:
  struct Attempt;
  void begin(Attempt& attempt, std::shared_ptr<const TlsContext> context);
  void step(uint64_t id);
  void detect(Attempt& attempt);
  void arm_timeout(Attempt& attempt);
  void await_hang_up(Attempt& attempt);
  void admit_waiting();
  void close_stalled();
  void leave_budget(Attempt& attempt);
  void verify_hostname(Attempt& attempt);
  void end(uint64_t id, Status outcome);
  void log_failure(const Attempt& attempt, const Error& why);

  Reactor& reactor_;
  std::map<uint64_t, std::shared_ptr<Attempt>> attempts_;
  uint64_t last_id_ = 0;
  Duration timeout_ = ms(10000);  // the same as Netty

  // A server's attempt is waiting from the end of its ClientHello, and running once it has memory. Attempts wait only
  // while running_ is full.
  std::map<std::string, std::set<uint64_t>> waiting_;  // by client_network()
  std::set<std::pair<TimePoint, uint64_t>> running_;   // with the time of admission
  size_t running_max_ = kDefaultBudgetBytes / kHandshakeBytes;
  std::string last_admitted_network_;
  TimerId stall_timer_ = 0;
  WarningInterval wait_warning_;

  std::map<std::string, TimePoint> last_logged_;  // when each combination of IP address and reason was last logged
};

}  // namespace kz::net
