// Delegation tokens: their ZooKeeper format, expiry, and propagation between brokers. Sources:
// DelegationTokenManager.scala, DelegationTokenManagerTest.scala @ 3.4.0.
#include "core/broker/security/token_store.h"

#include "core/bytes/base64.h"
#include "tests/unit/core/broker/member_node.h"

using namespace kz;
using namespace kz::broker;
using namespace kz::broker::test;

namespace {

constexpr int64_t kDay = int64_t{24} * 3600 * 1000;

// Two brokers' stores on one ZooKeeper; the first broker is the controller.
struct Tokens {
  explicit Tokens(TokenStore::Config config = {"key", 7 * kDay, kDay, 3600'000, 304}) : config_(std::move(config)) {
    for (int i : {0, 1}) {
      ZkCode outcome = ZkCode::kMarshalling;
      stores[i].start([&](ZkCode code) { outcome = code; });
      executor.run();
      CHECK(outcome == ZkCode::kOk);
    }
  }

  Credentials::TokenWithSecret create(const std::string& owner, std::vector<std::string> renewers = {},
                                      int64_t lifetime_ms = -1) {
    std::optional<Credentials::TokenWithSecret> out;
    stores[0].create(owner, owner, std::move(renewers), lifetime_ms, [&](ErrorCode code, auto token) {
      CHECK(code == ErrorCode::kNone);
      out = std::move(token);
    });
    executor.run();
    REQUIRE(out);
    return std::move(*out);
  }
  std::pair<ErrorCode, int64_t> change(bool renew, const std::string& who, const std::string& hmac, int64_t period,
                                       int by = 1) {
    std::pair<ErrorCode, int64_t> out;
    stores[by].change(renew, who, hmac, period, [&](ErrorCode code, int64_t ends) { out = {code, ends}; });
    executor.run();
    return out;
  }
  int64_t now() const { return executor.now().wall_ms; }
  // Returns the user that the token authenticates as on broker i, or "" if it is rejected.
  std::string owner(int i, const std::string& id) {
    sasl::Identity identity;
    const auto found = credentials[i].token_scram(sasl::ScramMechanism::kSha256, id, now(), identity);
    return found && identity.by_token ? identity.user : "";
  }

  const TokenStore::Config config_;
  SteppedExecutor executor;
  FakeZk zk{executor};
  FakeZkSession sessions[2] = {FakeZkSession(zk), FakeZkSession(zk)};
  Credentials credentials[2];
  Rng rng{1};
  TokenStore stores[2] = {{config_, sessions[0], executor, rng, credentials[0], [] { return true; }},
                          {config_, sessions[1], executor, rng, credentials[1], [] { return false; }}};
};

}  // namespace

TEST_CASE("a token is written as Apache's brokers write it") {
  const DelegationToken token{"id", "User:a/b", "User:admin", {"User:r"}, 1, 2, 3};
  const std::string json = encode_token(token, 304);
  CHECK(json == R"({"version":3,"owner":"User%3Aa%2Fb","tokenRequester":"User%3Aadmin","renewers":["User%3Ar"],)"
                R"("issueTimestamp":1,"maxTimestamp":3,"expiryTimestamp":2,"tokenId":"id"})");
  const auto read = decode_token(json);
  REQUIRE(read);
  CHECK(read->owner == "User:a/b");
  CHECK(read->requester == "User:admin");
  CHECK(read->renewers == std::vector<std::string>{"User:r"});
  CHECK(read->max_ms == 3);
  const std::string old = encode_token(token, 207);
  CHECK(old.starts_with(R"({"version":1,"owner")"));
  CHECK(decode_token(old)->requester == "User:a/b");
  for (const char* bad : {"", "{}", "[]", R"({"version":3,"owner":"nobody","tokenId":"x"})"})
    CHECK_FALSE(decode_token(bad));
}

TEST_CASE("every broker accepts a token until it expires") {
  Tokens t;
  const auto created = t.create("User:alice", {"User:bob"});
  const DelegationToken& token = created.token;
  CHECK(token.max_ms == t.now() + 7 * kDay);
  CHECK(token.expires_ms == t.now() + kDay);
  CHECK(t.zk.has("/delegation_token/tokens/" + token.id));
  CHECK(t.zk.data("/delegation_token/tokens/" + token.id).find(to_base64(created.hmac)) == std::string::npos);
  CHECK(t.zk.data("/delegation_token/token_changes/token_change_0000000000") == token.id);
  CHECK(t.owner(0, token.id) == "alice");
  CHECK(t.owner(1, token.id) == "alice");
  CHECK(t.credentials[1].token_of(created.hmac)->id == token.id);  // each computes the same secret

  t.executor.advance(ms(kDay - 1));
  CHECK(t.owner(1, token.id) == "alice");
  t.executor.advance(ms(2));
  CHECK(t.owner(1, token.id).empty());
  t.executor.advance(ms(3600'000));  // the controller removes expired tokens hourly
  CHECK_FALSE(t.zk.has("/delegation_token/tokens/" + token.id));
  CHECK(t.credentials[1].tokens().empty());
}

TEST_CASE("owners and renewers can renew or expire a token within its maximum lifetime") {
  Tokens t;
  const auto created = t.create("User:alice", {"User:bob"}, 2 * kDay);
  const int64_t last = created.token.max_ms;
  CHECK(t.change(true, "User:eve", created.hmac, -1) ==
        std::pair(ErrorCode::kDelegationTokenOwnerMismatch, int64_t{-1}));
  CHECK(t.change(true, "User:bob", "?", -1) == std::pair(ErrorCode::kDelegationTokenNotFound, int64_t{-1}));
  t.executor.advance(ms(1000));
  CHECK(t.change(true, "User:bob", created.hmac, -1) == std::pair(ErrorCode::kNone, t.now() + kDay));
  CHECK(t.change(true, "User:alice", created.hmac, INT64_MAX) == std::pair(ErrorCode::kNone, last));
  CHECK(t.credentials[0].token_of(created.hmac)->expires_ms == last);
  CHECK(t.change(false, "User:alice", created.hmac, 5) == std::pair(ErrorCode::kNone, t.now() + 5));
  t.executor.advance(ms(6));
  CHECK(t.change(true, "User:alice", created.hmac, -1) == std::pair(ErrorCode::kDelegationTokenExpired, int64_t{-1}));

  const auto other = t.create("User:alice");
  CHECK(t.change(false, "User:alice", other.hmac, -1) == std::pair(ErrorCode::kNone, t.now()));
  CHECK(t.owner(0, other.token.id).empty());
  CHECK_FALSE(t.zk.has("/delegation_token/tokens/" + other.token.id));
}

TEST_CASE("the owner can remove an expired token, but cannot extend it (KAFKA-13771)") {
  Tokens t;
  const auto created = t.create("User:alice", {}, 5);
  t.executor.advance(ms(6));
  CHECK(t.change(false, "User:alice", created.hmac, 1000).first == ErrorCode::kDelegationTokenExpired);
  CHECK(t.change(false, "User:eve", created.hmac, -1).first == ErrorCode::kDelegationTokenOwnerMismatch);
  CHECK(t.change(false, "User:alice", created.hmac, -1).first == ErrorCode::kNone);
  CHECK_FALSE(t.zk.has("/delegation_token/tokens/" + created.token.id));
}

TEST_CASE("an unlimited token lifetime does not overflow") {
  Tokens t({"key", INT64_MAX, INT64_MAX, 3600'000, 304});
  const auto created = t.create("User:alice", {}, INT64_MAX);
  CHECK(created.token.expires_ms == INT64_MAX);
  CHECK(t.owner(1, created.token.id) == "alice");
}

TEST_CASE("a token that is too large for ZooKeeper is rejected") {
  Tokens t;
  ErrorCode outcome = ErrorCode::kNone;
  t.stores[0].create("User:alice", "User:alice", {"User:" + std::string(100'000, 'x')}, -1,
                     [&](ErrorCode code, const auto&) { outcome = code; });
  t.executor.run();
  CHECK(outcome == ErrorCode::kUnknownServerError);
  CHECK(t.credentials[0].tokens().empty());
  CHECK_FALSE(t.zk.has("/delegation_token/token_changes/token_change_0000000000"));
}

TEST_CASE("a broker reloads tokens after its session expired") {
  Tokens t;
  const auto gone = t.create("User:alice");
  t.sessions[1].expire(false);  // it misses all notifications
  CHECK(t.change(false, "User:alice", gone.hmac, -1, 0).first == ErrorCode::kNone);
  const auto created = t.create("User:bob");
  SUBCASE("with all permissions") {}
  SUBCASE("without permission to create znodes") {
    t.sessions[1].failing_create["/delegation_token"] = ZkCode::kNoAuth;
  }
  t.sessions[1].expire();
  t.executor.run();
  CHECK(t.owner(1, gone.token.id).empty());
  CHECK(t.owner(1, created.token.id) == "bob");
}

// Each new token costs milliseconds on the thread that must keep the session alive.
TEST_CASE("a load of many tokens lets other work run in between") {
  constexpr size_t kCount = 130;
  Tokens t;
  for (size_t i = 0; i < kCount; ++i) {
    const DelegationToken token{std::to_string(i), "User:a", "User:a", {}, t.now(), t.now() + kDay, t.now() + kDay};
    t.sessions[0].create("/delegation_token/tokens/" + token.id, encode_token(token, 304), ZkMode::kPersistent,
                         [](const ZkResult&) {});
  }
  t.executor.run();

  bool saw_part = false;
  int looks_left = 1000;
  std::function<void()> look = [&] {
    const size_t known = t.credentials[1].tokens().size();
    saw_part = saw_part || (known > 0 && known < kCount);
    if (known < kCount && --looks_left > 0) t.executor.post(look);
  };
  t.sessions[1].expire();
  look();
  t.executor.run();
  CHECK(saw_part);
  CHECK(t.credentials[1].tokens().size() == kCount);
}

TEST_CASE("expiring a token succeeds only if the other brokers are notified") {
  Tokens t;
  const auto [token, hmac] = t.create("User:a");
  const std::string notifications = "/delegation_token/token_changes";
  SUBCASE("sent twice") {
    t.sessions[1].send_twice = "/delegation_token/tokens/" + token.id;
    CHECK(t.change(false, "User:a", hmac, -1).first == ErrorCode::kNone);
    CHECK(t.owner(0, token.id).empty());
  }
  SUBCASE("the notification's parent znode is missing") {
    for (const std::string& path : {notifications + "/" + t.zk.children(notifications).at(0), notifications}) {
      t.sessions[0].remove(path, -1, [](const ZkResult&) {});
    }
    CHECK(t.change(false, "User:a", hmac, -1).first == ErrorCode::kUnknownServerError);
  }
}
