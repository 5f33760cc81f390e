// The broker delays requests while the logger is behind with its audit lines.
#include "net/audit_backlog.h"

#include "tests/unit/net/echo_service.h"

namespace kz::net::test {
namespace {

TEST_CASE("a connection that causes audit lines waits for the log, and others do not") {
  SocketServerFixture f;
  SocketClient audited(f.port), other(f.port);
  audited.write(framed("a") + framed("e next"));
  CHECK(audited.read_frame() == "a");
  other.write(framed("e"));
  CHECK(other.read_frame() == "e");
  CHECK_FALSE(audited.readable(100));

  AuditBacklog::remove(EchoService::kAuditBytes);
  CHECK(audited.read_frame() == "e next");
}

TEST_CASE("with a very large audit backlog all clients wait and lose no request, but other brokers do not wait") {
  SocketServerFixture f;
  SocketClient broker(f.port), client(f.port);
  broker.write(framed("b"));
  CHECK(broker.read_frame() == "b");

  AuditBacklog::add(AuditBacklog::kAllClientsWaitBytes + 1);
  client.write(framed("n") + framed("n"));
  client.close();
  CHECK(eventually([&] { return f.server.retained_bytes(TrafficClass::kClient) > 0; }));
  broker.write(framed("e"));
  CHECK(broker.read_frame() == "e");
  CHECK(f.service.requests.load() == 2);

  AuditBacklog::remove(AuditBacklog::kAllClientsWaitBytes + 1);
  CHECK(eventually([&] { return f.service.requests.load() == 4; }));
}

}  // namespace
}  // namespace kz::net::test
