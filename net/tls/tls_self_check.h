// Checks in memory that a client and a server configuration can complete a TLS handshake. A broker uses this to reject
// settings that would disconnect it from its cluster.
// Source: SslFactory.SslEngineValidator @ 3.4.0.
#pragma once
#include <string>

#include "core/base/failure.h"
#include "core/tls/settings.h"

namespace kz::net {

// Loads the stores of both sides and returns the reason if the handshake fails. Host names are not verified.
Fallible<void> try_handshake(const tls::Settings& client, const tls::Settings& server);

}  // namespace kz::net
