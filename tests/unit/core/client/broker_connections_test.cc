// BrokerConnections: address changes, version negotiation, pipelining, timeouts, backoff and authentication. Sources:
// NetworkClient.java, ClusterConnectionStates.java @ 3.4.0; KIP-35, KIP-144, KIP-511.
#include "core/client/broker_connections.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "core/kafka/message/heartbeat.h"
#include "core/kafka/message/sasl_handshake.h"
#include "tests/unit/core/client/fake_broker.h"

namespace kz::client {
namespace {

using kafka::ErrorCode;
using kafka::HeartbeatRequest;
using kafka::HeartbeatResponse;

constexpr BrokerId kBroker = 7;

struct Links {
  test::FakeExecutor executor;
  test::FakeConnector connector{executor};
  test::FakeCluster brokers{connector};
  Rng rng{3};
  test::CapturedLog log;
  std::unique_ptr<BrokerConnections> links;

  explicit Links(Login login = {}) {
    ConnectionsConfig config;
    config.client_id = "me";
    config.login = std::move(login);
    links = std::make_unique<BrokerConnections>(config, connector, executor, rng);
    links->set_address(kBroker, {"b7", 9});
    brokers.on<HeartbeatRequest, HeartbeatResponse>([](const auto&, int16_t) { return HeartbeatResponse{}; });
  }
  void stop_responding() {
    brokers.on<HeartbeatRequest, HeartbeatResponse>(
        [](const auto&, int16_t) -> std::optional<HeartbeatResponse> { return std::nullopt; });
  }

  struct Answer {
    int request;
    Errc error;  // kInternal: none
    int16_t version;
  };
  std::vector<Answer> responses;
  int requests = 0;
  void send_heartbeat(SendOptions options = {}, BrokerId node = kBroker) {
    links->send<HeartbeatRequest, HeartbeatResponse>(
        node, {}, options, [this, request = ++requests](Result<HeartbeatResponse> r, int16_t version) {
          responses.push_back({request, r ? Errc::kInternal : r.error().code, version});
        });
  }
  std::vector<Errc> errors() const {
    std::vector<Errc> out;
    for (const Answer& a : responses) out.push_back(a.error);
    return out;
  }
};

TEST_CASE("a request without a response completes only after the responses to earlier requests") {
  Links f;
  f.stop_responding();
  f.send_heartbeat();
  f.executor.settle();
  const auto first = f.brokers.last_request;
  f.send_heartbeat({.expect_response = false});
  f.executor.settle();
  CHECK(f.responses.empty());

  SUBCASE("the response arrives") {
    f.brokers.reply(first.conn, first.id, first.version, HeartbeatResponse{});
    f.executor.settle();
    CHECK(f.errors() == std::vector{Errc::kInternal, Errc::kInternal});
  }
  SUBCASE("the connection is lost") {
    f.connector.drop(first.conn);
    f.executor.settle();
    CHECK(f.errors() == std::vector{Errc::kDisconnected, Errc::kInternal});
  }
}

TEST_CASE("a request waits for the connection and uses the highest common version") {
  Links f;
  f.brokers.max_version[HeartbeatRequest::kApiKey] = 2;
  f.send_heartbeat();
  CHECK(f.responses.empty());
  f.executor.settle();
  REQUIRE(f.responses.size() == 1);
  CHECK(f.responses[0].error == Errc::kInternal);
  CHECK(f.responses[0].version == 2);
  f.send_heartbeat({.min_version = 3});
  CHECK(f.responses.size() == 1);  // the callback never runs inline
  f.executor.settle();
  CHECK(f.responses[1].error == Errc::kUnsupportedVersion);
}

TEST_CASE("ApiVersions falls back to v0 if the broker does not support v3") {
  Links f;
  f.brokers.api_versions_max = 0;
  f.send_heartbeat();
  f.executor.settle();
  CHECK(f.errors() == std::vector{Errc::kInternal});
  CHECK(f.brokers.seen[0] == std::pair<int16_t, int16_t>{18, 3});
  CHECK(f.brokers.seen[1] == std::pair<int16_t, int16_t>{18, 0});
}

TEST_CASE("requests are pipelined") {
  Links f;
  f.stop_responding();
  std::vector<test::FakeCluster::ReceivedRequest> asked;
  for (int i = 0; i < 3; ++i) {
    f.send_heartbeat();
    f.executor.settle();
    asked.push_back(f.brokers.last_request);
  }
  CHECK(f.links->in_flight(kBroker) == 3);
  CHECK(f.connector.attempts.size() == 1);
  for (const auto& a : asked) f.brokers.reply(a.conn, a.id, a.version, HeartbeatResponse{});
  CHECK(f.errors() == std::vector(3, Errc::kInternal));
  CHECK(f.responses[2].request == 3);
  CHECK(f.links->in_flight(kBroker) == 0);
}

TEST_CASE("a request timeout closes the connection and fails the other requests as disconnected") {
  Links f;
  f.stop_responding();
  f.send_heartbeat({.timeout_ms = 1000});
  f.send_heartbeat({.timeout_ms = 5000});
  f.executor.advance(ms(999));
  CHECK(f.responses.empty());
  f.executor.advance(ms(2));
  CHECK(f.errors() == std::vector{Errc::kTimeout, Errc::kDisconnected});
  f.executor.advance(ms(10000));
  CHECK(f.responses.size() == 2);
}

TEST_CASE("a request that waits for a connection times out without affecting the others") {
  Links f;
  f.connector.silent = [](auto&&...) { return true; };
  f.send_heartbeat({.timeout_ms = 5000});
  f.send_heartbeat({.timeout_ms = 1000});
  f.executor.advance(ms(1000));
  REQUIRE(f.responses.size() == 1);
  CHECK(f.responses[0].request == 2);
  CHECK(f.responses[0].error == Errc::kUnreachable);
  CHECK(f.links->in_flight(kBroker) == 1);
}

TEST_CASE("a broker with a new address is reconnected without backoff") {
  Links f;
  f.stop_responding();
  f.connector.refuse = [](const std::string& host, uint16_t) { return host == "b7"; };
  f.send_heartbeat();
  f.executor.settle();
  CHECK(f.errors() == std::vector{Errc::kUnreachable});
  f.send_heartbeat();  // waits for the back-off
  f.links->set_address(kBroker, {"b7", 9});
  f.executor.settle();
  CHECK(f.connector.attempts == std::vector<std::string>{"b7:9"});
  f.links->set_address(kBroker, {"new", 10});
  f.executor.settle();
  CHECK(f.connector.attempts == std::vector<std::string>{"b7:9", "new:10"});
  CHECK(f.links->in_flight(kBroker) == 1);

  // Requests in flight to the old address fail.
  f.links->set_address(kBroker, {"newer", 11});
  CHECK(f.responses.size() == 1);
  f.executor.settle();
  CHECK(f.errors() == std::vector{Errc::kUnreachable, Errc::kDisconnected});
  CHECK_FALSE(f.connector.conn(2).open);
}

TEST_CASE("the reconnect backoff doubles from 50 ms to one second, with 20% jitter") {
  Links f;
  f.connector.refuse = [](auto&&...) { return true; };
  std::vector<int64_t> waits_ms;
  TimePoint last = f.executor.now().mono;
  for (int i = 0; i < 8; ++i) {
    const size_t before = f.connector.attempts.size();
    f.links->connect(kBroker);
    while (f.connector.attempts.size() == before) f.executor.advance(ms(1));
    f.executor.settle();
    waits_ms.push_back((f.executor.now().mono - last).count() / 1'000'000);
    last = f.executor.now().mono;
  }
  const int64_t expected[] = {0, 50, 100, 200, 400, 800, 1000, 1000};
  for (size_t i = 0; i < 8; ++i) {
    CAPTURE(i);
    CHECK(waits_ms[i] >= expected[i] * 8 / 10);
    CHECK(waits_ms[i] <= expected[i] * 12 / 10 + 1);
  }
}

TEST_CASE("the loss listener is called only for unexpected disconnects") {
  Links f;
  std::vector<ConnectionLoss> losses;
  f.links->set_loss_listener([&](const ConnectionLoss& l) { losses.push_back(l); });
  f.send_heartbeat();
  f.executor.settle();
  f.links->disconnect(kBroker);
  CHECK(losses.empty());
  f.executor.advance(ms(100));
  f.send_heartbeat();
  f.executor.settle();
  f.connector.drop(f.connector.last());
  REQUIRE(losses.size() == 1);
  CHECK(losses[0].node == kBroker);
  CHECK(losses[0].address.text() == "b7:9");
  CHECK(losses[0].stage == ConnectionLoss::Stage::kReady);
}

// A login with one SaslHandshake, as a mechanism would begin.
using Verdict = std::expected<int64_t, Rejection>;
Login handshake(std::function<Verdict(const kafka::SaslHandshakeResponse&)> validate) {
  return [validate = std::move(validate)](BrokerConnections& links, BrokerId node, LoginDone done) {
    kafka::SaslHandshakeRequest request;
    request.mechanism = "PLAIN";
    links.send<kafka::SaslHandshakeRequest, kafka::SaslHandshakeResponse>(
        node, std::move(request), {.login = true},
        [validate, done = std::move(done)](Result<kafka::SaslHandshakeResponse> r, int16_t) mutable {
          if (r) done(validate(*r));
        });
    return nullptr;
  };
}

TEST_CASE("authentication precedes the first request, and a failure closes the connection") {
  Verdict verdict = 0;
  Links f(handshake([&](const auto&) { return verdict; }));
  f.brokers.on<kafka::SaslHandshakeRequest, kafka::SaslHandshakeResponse>(
      [](const auto&, int16_t) { return kafka::SaslHandshakeResponse{}; });
  f.send_heartbeat();
  f.executor.settle();
  CHECK(f.errors() == std::vector{Errc::kInternal});
  std::vector<int16_t> keys;
  for (const auto& [key, version] : f.brokers.seen) keys.push_back(key);
  CHECK(keys == std::vector<int16_t>{18, 17, 12});

  f.links->disconnect(kBroker);
  f.executor.advance(ms(100));
  std::vector<ConnectionLoss> losses;
  f.links->set_loss_listener([&](const ConnectionLoss& loss) { losses.push_back(loss); });
  verdict = std::unexpected(Rejection{"x.SaslAuthenticationException", "Authentication failed"});
  f.send_heartbeat();
  f.executor.settle();
  CHECK(f.errors() == std::vector{Errc::kInternal, Errc::kUnreachable});
  CHECK_FALSE(f.connector.conn(f.connector.last()).open);
  CHECK(f.brokers.seen.back().first == 17);
  REQUIRE(losses.size() == 1);
  REQUIRE(losses[0].rejection);
  CHECK(losses[0].rejection->message == "Authentication failed");
}

TEST_CASE("an expiring SASL session is re-authenticated on the same connection") {
  Links f(handshake([](const auto&) { return Verdict(10'000); }));
  f.brokers.on<kafka::SaslHandshakeRequest, kafka::SaslHandshakeResponse>(
      [](const auto&, int16_t) { return kafka::SaslHandshakeResponse{}; });
  f.send_heartbeat();
  f.executor.settle();
  f.executor.advance(ms(8'400));
  const auto logins = [&] {
    return std::ranges::count(f.brokers.seen, int16_t{17}, &std::pair<int16_t, int16_t>::first);
  };
  CHECK(logins() == 1);
  f.executor.advance(ms(1'200));
  CHECK(logins() == 2);
  f.send_heartbeat();
  f.executor.settle();
  CHECK(f.errors() == std::vector{Errc::kInternal, Errc::kInternal});
  CHECK(f.connector.last() == 1);
}

TEST_CASE("authentication times out if the broker does not respond") {
  Links f(handshake([](const auto&) { return Verdict(0); }));
  f.brokers.on<kafka::SaslHandshakeRequest, kafka::SaslHandshakeResponse>(
      [](const auto&, int16_t) -> std::optional<kafka::SaslHandshakeResponse> { return std::nullopt; });
  f.send_heartbeat({.timeout_ms = 60000});
  f.executor.advance(ms(29000));
  CHECK(f.responses.empty());
  f.executor.advance(ms(1001));
  CHECK(f.errors() == std::vector{Errc::kUnreachable});
}

}  // namespace
}  // namespace kz::client
