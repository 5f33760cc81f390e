// ZkClient when a request or response exceeds jute.maxbuffer: only that request fails, and reconnects back off.
#include <doctest/doctest.h>

#include "core/bytes/reader.h"
#include "core/client/zk/zk_client.h"
#include "core/zk/protocol/jute.h"
#include "tests/unit/core/client/fake_net.h"

namespace kz::client {
namespace {

using test::FakeConnector;
using test::FakeExecutor;
using zk::KeeperCode;

// Responds with OK, but closes the connection on getData and on requests above jute.maxbuffer. With `hang_up` it also
// closes after the handshake.
struct LimitedServer {
  static constexpr size_t kMaxBuffer = 0xfffff;
  FakeExecutor executor;
  FakeConnector connector{executor};
  Rng rng{7};
  std::map<ConnId, bool> greeted;
  Errc read_close_reason = Errc::kDisconnected;  // for getData
  bool hang_up = false;
  ZkClient client{{.connect = "a:1", .retry_lost = true}, connector, executor, rng};

  LimitedServer() {
    connector.on_send = [this](ConnId conn, const Slice& frame) { on_frame(conn, frame); };
    client.start();
    executor.settle();
    REQUIRE(client.connected());
  }
  void on_frame(ConnId conn, const Slice& frame) {
    if (!std::exchange(greeted[conn], true)) {
      zk::ConnectResponse response;
      response.timeout_ms = 6000;
      response.session_id = 1;
      response.password = Slice::copy_of(std::string(16, 'p'));
      response.read_only = false;
      connector.deliver(conn, zk::encode_connect_response(response).sub(4));
      if (hang_up) connector.drop(conn);
      return;
    }
    if (frame.size() > kMaxBuffer) return connector.drop(conn);
    Reader r(frame);
    const int32_t xid = r.i32();
    const auto type = static_cast<zk::OpCode>(r.i32());
    if (type == zk::OpCode::kGetData) return connector.drop(conn, read_close_reason);
    connector.deliver(conn, zk::jute::encode(zk::ReplyHeader{xid, 1, 0}));
  }
};

TEST_CASE("a request that is too large for the server fails without affecting the others") {
  LimitedServer s;
  std::vector<std::string> log;
  s.client.remove("/before", -1,
                  [&](KeeperCode err) { log.push_back(std::string("before ") + zk::keeper_code_name(err)); });
  s.client.set("/big", std::string(1'200'000, 'x'), -1, [&](KeeperCode err, const zk::Stat&) {
    log.push_back(std::string("big ") + zk::keeper_code_name(err));
  });
  s.client.remove("/after", -1,
                  [&](KeeperCode err) { log.push_back(std::string("after ") + zk::keeper_code_name(err)); });
  s.executor.advance(ms(5000));
  CHECK(log == std::vector<std::string>{"before Ok", "big MarshallingError", "after Ok"});
  CHECK(s.connector.attempts.size() <= 5);
  CHECK(s.client.connected());
}

TEST_CASE("a response that is too large for the client fails its request") {
  LimitedServer s;
  s.read_close_reason = Errc::kTooLarge;
  std::vector<KeeperCode> codes;
  s.client.get("/wide", {},
               [&](KeeperCode err, const std::optional<std::string>&, const zk::Stat&) { codes.push_back(err); });
  s.client.remove("/after", -1, [&](KeeperCode err) { codes.push_back(err); });
  s.executor.advance(ms(5000));
  CHECK(codes == std::vector{KeeperCode::kMarshallingError, KeeperCode::kOk});
}

TEST_CASE("reconnects start quickly and back off while the server is down") {
  LimitedServer s;
  s.connector.refuse = [](const std::string&, uint16_t) { return true; };
  s.connector.drop(s.connector.last());
  s.executor.advance(ms(150));
  CHECK(s.connector.attempts.size() >= 4);
  s.executor.advance(ms(4000));
  CHECK(s.connector.attempts.size() < 25);
}

TEST_CASE("reconnects back off if connections close right after the handshake") {
  LimitedServer s;
  s.hang_up = true;
  s.connector.drop(s.connector.last());
  s.executor.advance(ms(60'000));
  // Without backoff the client would reconnect in a tight loop.
  CHECK(s.connector.attempts.size() > 30);
  CHECK(s.connector.attempts.size() < 300);
  s.hang_up = false;
  s.executor.advance(ms(1000));
  CHECK(s.client.connected());
}

}  // namespace
}  // namespace kz::client
