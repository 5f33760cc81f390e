#include "cmd/server/kafka/close_session.h"

#include "core/base/rng.h"
#include "net/connector.h"
#include "net/reactor.h"

namespace kz::server {

void close_session(const broker::ZkClientPort::Config& zookeeper, const net::TlsConfig& tls,
                   const broker::ZkClientPort::SavedSession& session) {
  net::Reactor reactor("close-session");
  Rng rng(static_cast<uint64_t>(session.id));
  net::ConnectorOptions options;
  options.tls = tls;
  net::TcpConnector connector(reactor, std::move(options));
  using broker::ZkClientPort;
  client::ZkClient client(ZkClientPort::client_config(zookeeper, ZkClientPort::LostRequests::kFail), connector, reactor,
                          rng);
  reactor.post([&] { client.end_session(session.id, session.password, [&] { reactor.stop(); }); });
  // After the session timeout, the session has expired anyway.
  reactor.post([&] { reactor.after(ms(zookeeper.session_timeout_ms), [&] { reactor.stop(); }); });
  reactor.run();
}

}  // namespace kz::server
