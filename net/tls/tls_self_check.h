// Whether two sides would accept each other, tried in memory: a broker does not cut itself off from its cluster.
// Source: SslFactory.SslEngineValidator @ 3.4.0.
#pragma once
#include <expected>
#include <string>

#include "core/tls/settings.h"

namespace kz::net {

// Reads the stores of both. Names of hosts are not looked at. The error is the reason.
std::expected<void, std::string> try_handshake(const tls::Settings& client, const tls::Settings& server);

}  // namespace kz::net
