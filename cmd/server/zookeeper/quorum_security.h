// Builds the SASL and TLS settings for connections between servers from zoo.cfg: quorum.auth.*, sslQuorum,
// portUnification and ssl.quorum.*.
#pragma once
#include <expected>
#include <memory>
#include <string>

#include "core/zk/config/config.h"
#include "net/zk/quorum_handshake.h"
#include "net/zk/quorum_tls.h"

namespace kz::server {

net::QuorumSasl quorum_sasl(const zk::ZooConfig& config);
// Returns plaintext settings if TLS is not configured. The error is one line that names the invalid key.
std::expected<std::shared_ptr<const net::QuorumTls>, std::string> quorum_tls(net::Reactor& reactor,
                                                                             const zk::ZooConfig& config);

}  // namespace kz::server
