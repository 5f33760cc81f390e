// Closes the ZooKeeper session of a dead broker, so that its ephemeral nodes go at once.
#pragma once
#include "core/broker/zk/zk_client_port.h"
#include "net/tls/tls_handshake.h"

namespace kz::server {

// Blocks until the session is closed or unknown to ZooKeeper, at most for the session timeout. Not on a reactor's
// thread.
void close_session(const broker::ZkClientPort::Config& zookeeper, const net::TlsConfig& tls,
                   const broker::ZkClientPort::SavedSession& session);

}  // namespace kz::server
