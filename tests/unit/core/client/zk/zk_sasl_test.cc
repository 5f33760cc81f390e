// ZooKeeper client SASL authentication. No other request is sent until it completes.
#include <doctest/doctest.h>

#include "core/bytes/reader.h"
#include "core/client/zk/zk_session.h"
#include "core/zk/protocol/jute.h"

namespace kz::client {
namespace {

using zk::KeeperCode;
using zk::OpCode;

struct SaslExchange {
  ZkSession session{false};
  zk::SaslUsers users{{"bob", "pw"}};
  zk::DigestMd5Server server{zk::kClientSaslService, users, "server nonce"};
  ZkSession::Output out;
  int32_t xid = 0;

  explicit SaslExchange(const char* password) {
    session.set_login({"bob", password}, [] { return std::string("client nonce"); });
    session.begin(0, {}, 6000);
    session.add_auth("digest", "u:p", [](KeeperCode) {}, {}, out);
    ZkSession::Request request;
    request.type = OpCode::kSync;
    request.done = [](KeeperCode, const Slice&) {};
    session.submit(std::move(request), {}, out);
    session.on_transport_up({}, out);
    out = {};
    zk::ConnectResponse response;
    response.timeout_ms = 6000;
    response.session_id = 7;
    response.password = Slice::copy_of(std::string(16, 'p'));
    session.on_frame(zk::encode_connect_response(response).sub(4), {}, out);
  }
  // The token of the one frame that was sent.
  std::string token() {
    REQUIRE(out.frames.size() == 1);
    Reader r(out.frames[0]);
    xid = r.i32();
    REQUIRE(static_cast<OpCode>(r.i32()) == OpCode::kSasl);
    zk::SaslToken token;
    REQUIRE(zk::jute::read(r, token));
    out = {};
    return std::string(token.token->text());
  }
  void respond(KeeperCode code, const zk::NullableBytes& token) {
    session.on_frame(zk::jute::encode(zk::ReplyHeader{xid, 0, static_cast<int32_t>(code)}, zk::SaslToken{token}), {},
                     out);
  }
};

}  // namespace

TEST_CASE(
    "without a Kerberos ticket, a new session fails after trying each server, and an existing one after its timeout") {
  struct Idle final : sasl::GssapiExchange {
    void step(std::string_view) override {}
    void on_rejected() override {}
  };
  using Event = ZkSession::SessionEvent;
  ZkSession session(true);
  session.set_gssapi([] { return std::make_unique<Idle>(); }, 2);
  const auto attempt = [&](int64_t at_ms, const sasl::Step& result) {
    const TimePoint now = TimePoint() + ms(at_ms);
    ZkSession::Output out;
    session.on_transport_lost(out);
    session.on_transport_up(now, out);
    zk::ConnectResponse response;
    response.timeout_ms = 6000;
    response.session_id = 7;
    session.on_frame(zk::encode_connect_response(response).sub(4), now, out);
    if (!session.over()) session.on_gssapi_step({result}, now, out);
    return out.happened;
  };
  const sasl::Step no_kdc = sasl::Step::failed("no KDC");
  session.begin(0, {}, 6000);
  CHECK(attempt(0, no_kdc) == Event::kBroken);
  CHECK(attempt(0, no_kdc) == Event::kAuthFailed);

  session.begin(0, {}, 6000);
  CHECK(attempt(0, no_kdc) == Event::kBroken);
  CHECK(attempt(0, sasl::Step::done()) == Event::kConnected);
  CHECK_FALSE(session.resumed());
  CHECK(attempt(10'000, no_kdc) == Event::kBroken);
  CHECK(attempt(15'000, sasl::Step::done()) == Event::kConnected);
  CHECK(attempt(20'000, no_kdc) == Event::kBroken);
  CHECK(attempt(26'000, no_kdc) == Event::kBroken);
  CHECK(attempt(26'001, no_kdc) == Event::kAuthFailed);
}

TEST_CASE("SASL first, then credentials and requests") {
  SaslExchange d("pw");
  CHECK_FALSE(d.session.connected());
  const std::string first = d.token();
  CHECK(first.empty());
  d.respond(KeeperCode::kOk, Slice::copy_of(d.server.step(first).token));
  const zk::SaslStep end = d.server.step(d.token());
  REQUIRE(end.kind == zk::SaslStep::Kind::kDone);
  d.respond(KeeperCode::kOk, Slice::copy_of(end.token));
  CHECK(d.session.connected());
  CHECK(d.out.happened == ZkSession::SessionEvent::kConnected);
  CHECK(d.out.frames.size() == 2);  // auth, sync
}

TEST_CASE("SASL fails with a wrong password, a server without SASL, or an invalid server proof") {
  SaslExchange rejected("wrong");
  rejected.respond(KeeperCode::kOk, Slice::copy_of(rejected.server.step(rejected.token()).token));
  CHECK(rejected.server.step(rejected.token()).kind == zk::SaslStep::Kind::kFailed);
  rejected.respond(KeeperCode::kAuthFailed, {});
  CHECK(rejected.out.happened == ZkSession::SessionEvent::kAuthFailed);
  CHECK(rejected.session.over());

  SaslExchange without("pw");
  CHECK(without.token().empty());
  without.respond(KeeperCode::kOk, {});
  CHECK(without.out.happened == ZkSession::SessionEvent::kAuthFailed);

  SaslExchange impostor("pw");
  impostor.respond(KeeperCode::kOk, Slice::copy_of(impostor.server.step(impostor.token()).token));
  CHECK_FALSE(impostor.token().empty());
  impostor.respond(KeeperCode::kOk, Slice::copy_of(std::string_view("rspauth=00000000000000000000000000000000")));
  CHECK(impostor.out.happened == ZkSession::SessionEvent::kAuthFailed);
}

}  // namespace kz::client
