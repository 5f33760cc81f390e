#include "core/client/peer_hint.h"

#include "core/ports/net.h"
#include "core/text/escape.h"

namespace kz::client {

PeerKind identify_peer(std::string_view b) {
  if (b.size() < 3) return PeerKind::kUnknown;
  // A TLS record: alert (21) or handshake (22), version 3.x.
  if ((b[0] == 0x15 || b[0] == 0x16) && b[1] == 0x03 && b[2] <= 0x04) return PeerKind::kTls;
  if (b.starts_with("HTTP/") || b.starts_with("<!DO") || b.starts_with("<htm")) return PeerKind::kHttp;
  if (b.starts_with("SSH-")) return PeerKind::kSsh;
  return PeerKind::kUnknown;
}

std::string peer_hint(PeerKind kind, const std::string& host_port, std::string_view expected) {
  switch (kind) {
    case PeerKind::kTls:
      if (expected == "ZooKeeper") {
        return host_port +
               " uses TLS: connect to its plaintext port, or set zookeeper.client.secure=true and zookeeper.ssl.* for "
               "this client";
      }
      return host_port +
             " uses TLS: set security.protocol=SSL (or SASL_SSL) in the client's properties, or use the "
             "address of a PLAINTEXT listener";
    case PeerKind::kHttp:
      return host_port + " is an HTTP server, not " + std::string(expected) + ": check the port";
    case PeerKind::kSsh:
      return host_port + " is an SSH server, not " + std::string(expected) + ": check the port";
    case PeerKind::kZooKeeper:
      return host_port + " is a ZooKeeper server: give a broker's address (often port 9092)";
    case PeerKind::kUnknown:
    case PeerKind::kNoListener:
      break;
  }
  return {};
}

std::string zookeeper_peer_hint(const std::string& host_port, const Error& why, std::string_view first_bytes) {
  if (why.code == Errc::kPermission || why.what == kClosedInTlsHandshake) return host_port + ": " + why.what;
  if (why.code == Errc::kResolve)
    return host_port + ": this name does not resolve; check its spelling, DNS and /etc/hosts";
  if (why.code == Errc::kRefused) return host_port + ": connection refused; no server listens there";
  if (why.code == Errc::kUnreachable) return host_port + ": no route to the host";
  return peer_hint(identify_peer(first_bytes), host_port, "ZooKeeper");
}

std::string no_session_hint(const std::string& host_port) {
  return host_port +
         " closes the connection without creating a session, which needs the client port of a ZooKeeper server with a "
         "quorum; `kz doctor " +
         shell_quote_for_display(host_port) + "` tests that";
}

}  // namespace kz::client
