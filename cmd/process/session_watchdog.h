// SessionWatchdog: closes a broker's ZooKeeper session at once when the broker is killed. Without it the cluster learns of the
// death when the session expires, 18 seconds later by default. A second process holds the session's id and password and
// the other end of a socket: when that closes without a farewell, it resumes the session and ends it, the broker's
// ephemeral nodes go, and the controller elects new leaders.
// The socket is inherited by nobody, so that it cannot close while the broker lives. A machine that vanishes takes the
// helper along: then the session expires as ever.
#pragma once
#include <memory>

#include "core/broker/zk/zk_client_port.h"
#include "net/tls/tls_handshake.h"

namespace kz::cmd {

class SessionWatchdog {
 public:
  // Forks; before there are threads. Null: no process could be made, which is told in the log by whoever cares.
  static std::unique_ptr<SessionWatchdog> make(const broker::ZkClientPort::Config& zookeeper, const net::TlsConfig& tls);
  ~SessionWatchdog();  // the farewell: the broker ended its session itself
  SessionWatchdog(const SessionWatchdog&) = delete;
  SessionWatchdog& operator=(const SessionWatchdog&) = delete;

  // The session to be closed from now on. Any thread, one at a time.
  void remember(const broker::ZkClientPort::SavedSession& session) const;

 private:
  SessionWatchdog(int socket, int pid) : socket_(socket), pid_(pid) {}
  const int socket_;
  const int pid_;
};

}  // namespace kz::cmd
