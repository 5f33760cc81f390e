// Builds the SASL and TLS settings for connections between servers from zoo.cfg: quorum.auth.*, sslQuorum,
// portUnification and ssl.quorum.*.
#pragma once
#include <memory>
#include <string>

#include "core/base/failure.h"
#include "core/zk/config/config.h"
#include "net/zk/quorum_handshake.h"
#include "net/zk/quorum_tls.h"

namespace kz::server {

// `members` returns the servers of the current and the proposed configuration. Fails if a keytab is unusable.
Fallible<net::QuorumSasl> quorum_sasl(const zk::ZooConfig& config,
                                      std::function<std::vector<const zk::QuorumConfig*>()> members);
// Returns plaintext settings if TLS is not configured. The error is one line that names the invalid key.
Fallible<std::shared_ptr<const net::QuorumTls>> quorum_tls(net::Reactor& reactor, const zk::ZooConfig& config);

}  // namespace kz::server
