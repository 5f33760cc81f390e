// Closes the ZooKeeper session of a dead broker, so that its ephemeral nodes are deleted immediately.
#pragma once
#include "core/broker/zk/zk_client_port.h"
#include "net/tls/tls_handshake.h"

namespace kz::server {

// Blocks until the session is closed or ZooKeeper reports it as expired, for at most the session timeout. Must not be
// called on a reactor thread.
void close_session(const broker::ZkClientPort::Config& zookeeper, const net::TlsConfig& tls,
                   const broker::ZkClientPort::SavedSession& session);

}  // namespace kz::server
