// The Connector port over TCP, or TLS: resolves on a helper thread, tries every address, frames both ways.
// Owner: the reactor given; every call on its thread. The connector outlives no reactor.
#pragma once
#include <memory>
#include <string>

#include "core/ports/net.h"
#include "net/reactor.h"
#include "net/tls/tls_handshake.h"

namespace kz::net {

struct ConnectorOptions {
  Duration connect_timeout = ms(10000);  // per address; socket.connection.setup.timeout.ms
  // It doubles up to this with every address of a host that did not answer in time:
  // socket.connection.setup.timeout.max.ms; zero: it stays.
  Duration connect_timeout_max{};
  int32_t send_buffer_bytes = -1;  // -1 = the kernel's choice
  int32_t receive_buffer_bytes = -1;
  TlsConfig tls;  // of every connection; a connection is told of after its handshake
};

class TcpConnector final : public Connector {
 public:
  explicit TcpConnector(Reactor& reactor, ConnectorOptions options = {});
  ~TcpConnector() override;  // on the reactor's thread, or after it stopped; closes all without calls

  ConnId open(const std::string& host, uint16_t port, ConnectionHandler& handler, size_t frame_max) override;
  void send(ConnId conn, Chain body) override;
  void close(ConnId conn) override;
  std::string peer(ConnId conn) const override;
  // For connections that open from now on.
  void set_tls(TlsConfig tls);

  struct Impl;

 private:
  std::shared_ptr<Impl> impl_;
};

}  // namespace kz::net
