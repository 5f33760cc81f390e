// How the servers of an ensemble prove to each other who they are, and hide what they say, as zoo.cfg has it:
// sslQuorum, portUnification and ssl.quorum.*, quorum.auth.*.
#pragma once
#include <expected>
#include <memory>
#include <string>

#include "core/zk/config/config.h"
#include "net/zk/quorum_handshake.h"
#include "net/zk/quorum_tls.h"

namespace kz::server {

net::QuorumSasl quorum_sasl(const zk::ZooConfig& config);
// Plain when no key asks for more. The error is one line that names the key.
std::expected<std::shared_ptr<const net::QuorumTls>, std::string> quorum_tls(net::Reactor& reactor,
                                                                             const zk::ZooConfig& config);

}  // namespace kz::server
