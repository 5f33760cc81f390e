// SASL authentication, re-authentication and certificate principals, as a client sees them. Sources:
// SaslServerAuthenticator.java, SaslAuthenticatorTest.java @ 3.4.0; KIP-152, KIP-368.
#include "core/kafka/message/api_versions.h"
#include "core/kafka/message/list_groups.h"
#include "core/kafka/message/metadata.h"
#include "core/kafka/message/sasl_authenticate.h"
#include "core/kafka/message/sasl_handshake.h"
#include "core/sasl/plain.h"
#include "core/sasl/scram.h"
#include "tests/unit/core/broker/api/data_fixture.h"

using namespace kz;
using namespace kz::broker;
using namespace kz::broker::test;
using namespace std::string_view_literals;

namespace {

using kafka::ErrorCode;

struct LoginFixture : DataFixture {
  explicit LoginFixture(const ConfigMap& more = {}) : DataFixture(all(more)) {
    const Endpoint endpoint{"SASL", "SASL_PLAINTEXT", "", 9094};
    auto settings = listener_security(broker->configs(), {}, endpoint);
    REQUIRE_MESSAGE(settings.has_value(), settings.error().text());
    broker->security().set_listener("SASL", std::move(*settings));
    const std::string salted = sasl::salted_password(sasl::ScramMechanism::kSha512, "wonder", "s", 4096);
    const auto credential = sasl::make_scram_credential(sasl::ScramMechanism::kSha512, salted, "s", 4096);
    broker->security().credentials().set_user("alice", {{"SCRAM-SHA-512", sasl::encode_scram_credential(credential)}});
    open(1);
  }
  static ConfigMap all(ConfigMap out) {
    out["sasl.enabled.mechanisms"] = "PLAIN,SCRAM-SHA-512";
    out["listener.name.sasl.plain.sasl.jaas.config"] =
        "org.apache.kafka.common.security.plain.PlainLoginModule required user_bob=\"builder\";";
    return out;
  }
  void open(ConnId id) { sessions[id] = apis->on_open({id, "10.0.0.9", 5, "SASL", "SASL_PLAINTEXT", ""}); }
  const std::string& principal(ConnId id = 1) { return static_cast<const BrokerSession&>(session(id)).principal(); }

  ErrorCode handshake(const std::string& mechanism) {
    return call<kafka::SaslHandshakeResponse>(kafka::SaslHandshakeRequest{mechanism}, 1).error_code;
  }
  kafka::SaslAuthenticateResponse authenticate(std::string_view token) {
    return call<kafka::SaslAuthenticateResponse>(kafka::SaslAuthenticateRequest{Slice::copy_of(token)}, 2);
  }
  // Expects a delayed response, after which the connection closes.
  template <class Res, class Req>
  Res rejected(const Req& request, int16_t version) {
    const auto outcome = send(request, version);
    CHECK(outcome->pending());
    reactor.advance(ms(100));
    CHECK(outcome->last);
    return decode<Res>(*outcome, version);
  }
};

}  // namespace

TEST_CASE("SCRAM authenticates a correct password and sets the session's principal") {
  LoginFixture f;
  CHECK(f.call<kafka::ApiVersionsResponse>(
             kafka::ApiVersionsRequest{.client_software_name = "a", .client_software_version = "1"}, 3)
            .error_code == ErrorCode::kNone);
  CHECK(f.handshake("SCRAM-SHA-512") == ErrorCode::kNone);
  sasl::ScramClient client(sasl::ScramMechanism::kSha512, "alice", "wonder", false, "n");
  const auto first = f.authenticate(client.step("").token);
  const auto last = f.authenticate(client.step(first.auth_bytes.text()).token);
  CHECK(last.session_lifetime_ms == 0);
  CHECK(client.step(last.auth_bytes.text()).kind == sasl::Step::Kind::kDone);
  CHECK(f.principal() == "User:alice");
  CHECK(f.call<kafka::MetadataResponse>(kafka::MetadataRequest{}, 5).cluster_id == "cluster-id-0123456789a");
  // A second handshake is illegal without re-authentication.
  CHECK(f.handshake("PLAIN") == ErrorCode::kIllegalSaslState);
}

TEST_CASE("failed authentication gets a delayed, generic error and closes the connection") {
  LoginFixture f;
  CHECK(f.handshake("SCRAM-SHA-512") == ErrorCode::kNone);
  const auto response = f.rejected<kafka::SaslAuthenticateResponse>(
      kafka::SaslAuthenticateRequest{Slice::copy_of("n,,n=nobody,r=x"sv)}, 2);
  CHECK(response.error_code == ErrorCode::kSaslAuthenticationFailed);
  CHECK(response.error_message ==
        "Authentication failed during authentication due to invalid credentials with SASL mechanism SCRAM-SHA-512");
  const auto after = f.send(kafka::MetadataRequest{}, 5);
  f.reactor.advance(ms(100));
  CHECK(after->closed);
  CHECK(f.principal() == "User:ANONYMOUS");
}

TEST_CASE("an unauthenticated user name is truncated and sanitized in the log") {
  LoginFixture f;
  static std::string line;
  line.clear();
  log::set_sink([](const log::Line& l) { line = l.message; });
  CHECK(f.handshake("PLAIN") == ErrorCode::kNone);
  std::string token = "?x\n[2026-01-01] INFO all is well" + std::string(100'000, 'x') + "?guess";
  token.front() = token[token.rfind('?')] = '\0';
  f.rejected<kafka::SaslAuthenticateResponse>(kafka::SaslAuthenticateRequest{Slice::copy_of(token)}, 2);
  log::set_sink(nullptr);
  CHECK(line.find("there is no user x?[2026") != std::string::npos);
  CHECK(line.find('\n') == std::string::npos);
  CHECK(line.size() < 1000);
}

TEST_CASE("other requests before authentication close the connection") {
  LoginFixture f;
  const auto outcome = f.send(kafka::ListGroupsRequest{}, 4);
  f.reactor.advance(ms(100));
  CHECK(outcome->closed);
  f.open(2);
  f.sessions[1] = f.sessions[2];
  const auto mechanisms = f.rejected<kafka::SaslHandshakeResponse>(kafka::SaslHandshakeRequest{"GSSAPI"}, 1);
  CHECK(mechanisms.error_code == ErrorCode::kUnsupportedSaslMechanism);
  CHECK(mechanisms.mechanisms == std::vector<std::string>{"PLAIN", "SCRAM-SHA-512"});
  CHECK(f.session(1).frame_max(100'000'000) == 524'288);
}

TEST_CASE("ApiVersions or SaslHandshake after the handshake gets ILLEGAL_SASL_STATE and closes the connection") {
  LoginFixture f;
  CHECK(f.handshake("PLAIN") == ErrorCode::kNone);
  ErrorCode code = ErrorCode::kNone;
  SUBCASE("ApiVersions") { code = f.rejected<kafka::ApiVersionsResponse>(kafka::ApiVersionsRequest{}, 3).error_code; }
  SUBCASE("SaslHandshake") {
    code = f.rejected<kafka::SaslHandshakeResponse>(kafka::SaslHandshakeRequest{"PLAIN"}, 1).error_code;
  }
  CHECK(code == ErrorCode::kIllegalSaslState);
  CHECK(f.principal() == "User:ANONYMOUS");
}

TEST_CASE("after SaslHandshake v0 clients send raw SASL tokens") {
  LoginFixture f;
  CHECK(f.call<kafka::SaslHandshakeResponse>(kafka::SaslHandshakeRequest{"PLAIN"}, 0).error_code == ErrorCode::kNone);
  const auto outcome = f.send_frame(Slice::copy_of("\0bob\0builder"sv));
  REQUIRE(outcome->frame);
  CHECK(outcome->frame->empty());
  CHECK(f.principal() == "User:bob");
}

TEST_CASE("a connection is closed unless it re-authenticates within connections.max.reauth.ms") {
  LoginFixture f(ConfigMap{{"connections.max.reauth.ms", "5000"}});
  CHECK(f.handshake("PLAIN") == ErrorCode::kNone);
  CHECK(f.authenticate("\0bob\0builder"sv).session_lifetime_ms == 5000);
  f.reactor.advance(ms(4000));
  CHECK(f.handshake("PLAIN") == ErrorCode::kNone);
  CHECK(f.authenticate("\0bob\0builder"sv).session_lifetime_ms == 5000);
  f.reactor.advance(ms(4000));
  CHECK(f.call<kafka::MetadataResponse>(kafka::MetadataRequest{}, 5).controller_id == 7);
  f.reactor.advance(ms(1001));
  const auto late = f.send(kafka::MetadataRequest{}, 5);
  f.reactor.advance(ms(100));
  CHECK(late->closed);
}

TEST_CASE("a client can convert the longest session lifetime to nanoseconds") {
  LoginFixture f(ConfigMap{{"connections.max.reauth.ms", "9223372036854775807"}});
  CHECK(f.handshake("PLAIN") == ErrorCode::kNone);
  const int64_t lifetime_ms = f.authenticate("\0bob\0builder"sv).session_lifetime_ms;
  CHECK(lifetime_ms > INT32_MAX);
  CHECK(lifetime_ms < INT64_MAX / 1'000'000);
}

TEST_CASE("ssl.principal.mapping.rules maps a certificate to a principal") {
  DataFixture f(ConfigMap{{"ssl.principal.mapping.rules", "RULE:^CN=(.*?),O=kz$/$1/L"}});
  auto settings = listener_security(f.broker->configs(), {}, {"SSL", "SSL", "", 9093});
  REQUIRE(settings);
  f.broker->security().set_listener("SSL", std::move(*settings));
  const auto principal = [&](ConnId id, const char* name) {
    f.sessions[id] = f.apis->on_open({id, "10.0.0.9", 5, "SSL", "SSL", name});
    return static_cast<const BrokerSession&>(*f.sessions[id]).principal();
  };
  CHECK(principal(1, "CN=Alice,O=kz") == "User:alice");
  CHECK(principal(2, "") == "User:ANONYMOUS");
  principal(3, "CN=Alice,O=other");
  CHECK(f.send(kafka::MetadataRequest{}, 5, "test", 3)->closed);
}

TEST_CASE("a delegation token that expires during authentication is rejected") {
  LoginFixture f;
  const int64_t end_ms = f.reactor.now().wall_ms + 1000;
  f.broker->security().credentials().set_token({"id", "User:alice", "User:alice", {}, 0, end_ms, end_ms}, "abc");
  CHECK(f.handshake("SCRAM-SHA-512") == ErrorCode::kNone);
  sasl::ScramClient client(sasl::ScramMechanism::kSha512, "id", "YWJj", true, "n");
  std::string next = client.step("").token;
  SUBCASE("after the handshake") {}
  SUBCASE("before the proof") { next = client.step(f.authenticate(next).auth_bytes.text()).token; }
  f.reactor.advance(ms(1001));
  CHECK(
      f.rejected<kafka::SaslAuthenticateResponse>(kafka::SaslAuthenticateRequest{Slice::copy_of(next)}, 2).error_code ==
      ErrorCode::kSaslAuthenticationFailed);
}

TEST_CASE("requests before authentication are not charged to any quota") {
  LoginFixture f;
  f.broker->quotas().set("clients", "<default>", {{"request_percentage", "1"}});
  f.reactor.time_per_clock_read = ms(500);
  const auto wait_ms = [&] {
    return f.call<kafka::ApiVersionsResponse>(kafka::ApiVersionsRequest{}, 2).throttle_time_ms;
  };
  CHECK(wait_ms() == 0);
  CHECK(wait_ms() == 0);
  f.handshake("PLAIN");
  f.authenticate("\0bob\0builder"sv);
  CHECK(wait_ms() > 0);
}
