// TcpConnector implements the Connector interface over TCP or TLS. It resolves the host on a helper thread, tries each
// address in turn, and exchanges length-prefixed frames.
// Use it only on the reactor's thread. The reactor must outlive it.
#pragma once
#include <memory>
#include <string>

#include "core/ports/net.h"
#include "net/reactor.h"
#include "net/tls/tls_handshake.h"

namespace kz::net {

struct ConnectorOptions {
  Duration connect_timeout = ms(10000);  // per address; socket.connection.setup.timeout.ms
  // socket.connection.setup.timeout.max.ms. The timeout for a host doubles after each attempt that times out, up to
  // this value. Zero keeps the timeout constant.
  Duration connect_timeout_max{};
  int32_t send_buffer_bytes = -1;  // -1 uses the kernel's default
  int32_t receive_buffer_bytes = -1;
  TlsConfig tls;  // applies to all connections; on_connected() is called after the handshake
};

class TcpConnector final : public Connector {
 public:
  explicit TcpConnector(Reactor& reactor, ConnectorOptions options = {});
  // Closes all connections without callbacks. Call it on the reactor's thread or after the reactor has stopped.
  ~TcpConnector() override;

  ConnId open(const std::string& host, uint16_t port, ConnectionHandler& handler, size_t frame_max) override;
  void send(ConnId conn, Chain body) override;
  void close(ConnId conn) override;
  void abort(ConnId conn) override;
  std::string peer(ConnId conn) const override;
  bool resolving(ConnId conn) const override;
  // Applies only to connections that are opened later.
  void set_tls(TlsConfig tls);

  struct Impl;

 private:
  std::shared_ptr<Impl> impl_;
};

}  // namespace kz::net
