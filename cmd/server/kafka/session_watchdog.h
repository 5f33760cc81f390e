// SessionWatchdog closes a broker's ZooKeeper session immediately if the broker is killed. Without it, the cluster
// notices only when the session expires, 18 seconds later by default.
// A helper process holds the session id and password and one end of a socket pair. If the socket closes without a
// shutdown message, the helper reconnects to the session and closes it. ZooKeeper then deletes the broker's ephemeral
// nodes, and the controller elects new leaders.
// No other process inherits the socket, so it closes exactly when the broker exits. If the whole machine fails, the
// helper dies too and the session expires normally.
#pragma once
#include <memory>
#include <utility>

#include "core/base/file_descriptor.h"
#include "core/broker/zk/zk_client_port.h"
#include "net/tls/tls_handshake.h"

namespace kz::cmd {

class SessionWatchdog {
 public:
  // Forks the helper. Call this before starting threads. Returns null if the helper cannot be created.
  static std::unique_ptr<SessionWatchdog> make(const broker::ZkClientPort::Config& zookeeper,
                                               const net::TlsConfig& tls);
  ~SessionWatchdog();  // stops the helper after a clean shutdown, in which the broker closes its own session
  SessionWatchdog(const SessionWatchdog&) = delete;
  SessionWatchdog& operator=(const SessionWatchdog&) = delete;

  // Sets the session that the helper will close. May be called from any thread, but not concurrently.
  void set_session(const broker::ZkClientPort::SavedSession& session) const;

 private:
  SessionWatchdog(FileDescriptor socket, int pid) : socket_(std::move(socket)), pid_(pid) {}
  FileDescriptor socket_;
  const int pid_;
};

}  // namespace kz::cmd
