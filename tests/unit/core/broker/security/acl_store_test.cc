// ACL requests and ACL storage in ZooKeeper, with two brokers. Sources: AclAuthorizer.scala, ZkData.scala @ 3.4.0.
#include "core/broker/security/acl_store.h"

#include <ctime>

#include "core/broker/zk/zk_reads.h"
#include "tests/unit/core/broker/member_node.h"

using namespace kz;
using namespace kz::broker;
using namespace kz::broker::test;

namespace {

AclBinding binding(const std::string& topic, const std::string& user,
                   kafka::PatternType pattern = kafka::PatternType::kLiteral) {
  return {{kafka::ResourceType::kTopic, pattern, topic},
          {"User:" + user, "*", kafka::AclOperation::kRead, kafka::AclPermission::kAllow}};
}

// Two brokers' stores on one ZooKeeper.
struct Stores {
  SteppedExecutor executor;
  FakeZk zk{executor};
  FakeZkSession sessions[2] = {FakeZkSession(zk), FakeZkSession(zk)};
  Authorizer authorizers[2] = {Authorizer({}), Authorizer({})};
  AclStore stores[2] = {{sessions[0], executor, authorizers[0]}, {sessions[1], executor, authorizers[1]}};

  void start(int i) {
    ZkCode outcome = ZkCode::kMarshalling;
    stores[i].start([&](ZkCode code) { outcome = code; });
    executor.run();
    CHECK(outcome == ZkCode::kOk);
  }
  std::vector<ApiError> create(int i, std::vector<AclBinding> bindings) {
    std::vector<ApiError> out;
    stores[i].create(std::move(bindings), [&](std::vector<ApiError> r) { out = std::move(r); });
    executor.run();
    return out;
  }
  size_t known(int i) const { return authorizers[i].find({}).size(); }
  void write(const std::string& path, const std::string& data) {  // like a manual edit with zk-cli
    sessions[0].set(path, data, -1, [](const ZkResult&) {});
    executor.run();
  }
  bool may_read(int i, const std::string& user, const std::string& topic) const {
    const std::string principal = "User:" + user;
    return authorizers[i].allows({principal, "10.0.0.1"}, kafka::AclOperation::kRead, kafka::ResourceType::kTopic,
                                 topic);
  }
};

}  // namespace

TEST_CASE("ACL changes reach other brokers and are loaded at startup") {
  Stores s;
  s.start(0);
  const auto results = s.create(0, {binding("t", "a"), binding("t", "b"), binding("x/y", "a"),
                                    binding("pre", "a", kafka::PatternType::kPrefixed)});
  REQUIRE(results.size() == 4);
  CHECK(results[0].ok());
  CHECK(results[2] == ApiError{ErrorCode::kInvalidRequest, "Failed to create ACL"});
  CHECK(s.zk.data("/kafka-acl/Topic/t").starts_with(R"({"version":1,"acls":[{"principal":"User:a")"));
  CHECK(s.zk.data("/kafka-acl-changes/acl_changes_0000000000") == "TOPIC:t");
  CHECK(s.zk.has("/kafka-acl-extended/prefixed/Topic/pre"));
  s.start(1);
  CHECK(s.known(1) == 3);
  s.create(1, {binding("t", "c")});
  CHECK(s.known(0) == 4);

  AclFilter of_t;
  of_t.name = "t";
  of_t.type = kafka::ResourceType::kTopic;
  AclFilter all;
  std::vector<AclStore::FilterResult> removed;
  s.stores[0].remove({of_t, all}, [&](auto r) { removed = std::move(r); });
  s.executor.run();
  REQUIRE(removed.size() == 2);
  CHECK(removed[0].matches.size() == 3);
  CHECK(removed[1].matches.size() == 1);
  CHECK_FALSE(s.zk.has("/kafka-acl/Topic/t"));
  CHECK(s.known(0) == 0);
  CHECK(s.known(1) == 0);
}

TEST_CASE("a principal with invalid UTF-8 is rejected without corrupting the other ACLs") {
  Stores s;
  s.start(0);
  const auto results = s.create(0, {binding("t", "a"), binding("t", "J\xfcrgen"), binding("t", "J\xc3\xbcrgen")});
  REQUIRE(results.size() == 3);
  CHECK(results[0].ok());
  CHECK(results[1].code == ErrorCode::kInvalidRequest);
  CHECK(results[2].ok());
  s.start(1);
  CHECK(s.known(1) == 2);
}

TEST_CASE("a corrupt ACL znode fails closed: cached ACLs still apply, and a new broker denies access") {
  Stores s;
  s.start(0);
  AclBinding denial = binding("secret", "mallory");
  denial.entry.permission = kafka::AclPermission::kDeny;
  s.create(0, {binding("*", "mallory"), binding("*", "alice"), denial});
  CHECK(s.may_read(0, "alice", "secret"));
  CHECK_FALSE(s.may_read(0, "mallory", "secret"));

  const std::string corrupt = s.zk.data("/kafka-acl/Topic/secret").substr(0, 40);
  s.write("/kafka-acl/Topic/secret", corrupt);
  s.sessions[0].expire();  // reloads all ACLs
  s.executor.run();
  CHECK(s.may_read(0, "alice", "secret"));
  CHECK_FALSE(s.may_read(0, "mallory", "secret"));
  s.start(1);
  CHECK_FALSE(s.may_read(1, "mallory", "secret"));
  CHECK_FALSE(s.may_read(1, "alice", "secret"));  // the corrupt znode might deny her too
  CHECK(s.may_read(1, "alice", "other"));

  SUBCASE("a delete filter that matches nothing fails, and leaves the corrupt znode for an operator to repair") {
    AclFilter of_bob;
    of_bob.type = kafka::ResourceType::kTopic;
    of_bob.pattern = kafka::PatternType::kLiteral;
    of_bob.name = "secret";
    of_bob.principal = "User:bob";
    std::vector<AclStore::Removed> removed;
    s.stores[1].remove({of_bob}, [&](const auto& r) { removed = r.at(0).matches; });
    s.executor.run();
    REQUIRE(removed.size() == 1);
    CHECK_FALSE(removed[0].error.ok());
    CHECK(s.zk.data("/kafka-acl/Topic/secret") == corrupt);
  }
  SUBCASE("a delete filter that does not name the resource fails, because the znode may have other entries") {
    // The first matches the entry that denies all access in place of the corrupt ones, and the second matches nothing.
    for (const char* principal : {"User:*", "User:bob"}) {
      AclFilter broad;
      broad.principal = principal;
      std::vector<AclStore::Removed> removed;
      s.stores[1].remove({broad}, [&](const auto& r) { removed = r.at(0).matches; });
      s.executor.run();
      REQUIRE(removed.size() == 1);
      CHECK_FALSE(removed[0].error.ok());
    }
    CHECK(s.zk.data("/kafka-acl/Topic/secret") == corrupt);
    CHECK_FALSE(s.may_read(1, "mallory", "secret"));
  }
  SUBCASE("a broker with cached ACLs rewrites the znode even if nothing is added") {
    CHECK(s.create(0, {denial}).at(0).ok());
    CHECK(s.may_read(1, "alice", "secret"));
    CHECK_FALSE(s.may_read(1, "mallory", "secret"));
  }
  SUBCASE("a broker without cached ACLs can delete the corrupt znode") {
    AclFilter of_secret;
    of_secret.type = kafka::ResourceType::kTopic;
    of_secret.pattern = kafka::PatternType::kLiteral;
    of_secret.name = "secret";
    s.stores[1].remove({of_secret}, [](auto) {});
    s.executor.run();
    CHECK_FALSE(s.zk.has("/kafka-acl/Topic/secret"));
    CHECK(s.may_read(1, "alice", "secret"));
  }
}

TEST_CASE("an ACL read that fails during startup fails closed") {
  Stores s;
  s.start(0);
  AclBinding denial = binding("secret", "mallory");
  denial.entry.permission = kafka::AclPermission::kDeny;
  s.create(0, {binding("*", "mallory"), denial});
  s.sessions[1].lose_get = "/kafka-acl/Topic/secret";
  s.start(1);
  CHECK_FALSE(s.may_read(1, "mallory", "secret"));
  CHECK(s.may_read(1, "mallory", "other"));
}

TEST_CASE("an ACL write that was retried reaches the other brokers") {
  Stores s;
  s.start(0);
  s.start(1);
  for (const char* user : {"a", "b"}) {
    s.sessions[0].send_twice = "/kafka-acl/Topic/t";
    CHECK(s.create(0, {binding("t", user)}).at(0).ok());
    CHECK(s.may_read(1, user, "t"));
  }
  s.sessions[0].send_twice = "/kafka-acl/Topic/t";
  size_t removed = 0;
  s.stores[0].remove({AclFilter{}}, [&](const auto& r) { removed = r.at(0).matches.size(); });
  s.executor.run();
  CHECK(removed == 2);
  CHECK(s.known(1) == 0);
}

TEST_CASE("ACLs do not change if the change notification cannot be written") {
  Stores s;
  s.start(0);
  s.sessions[0].remove("/kafka-acl-changes", -1, [](const ZkResult&) {});
  CHECK_FALSE(s.create(0, {binding("t", "a")}).at(0).ok());
  CHECK_FALSE(s.zk.has("/kafka-acl/Topic/t"));
}

TEST_CASE("unreadable ACL change notifications only delay the change") {
  for (const char* path : {"/kafka-acl-changes", "/kafka-acl-changes/acl_changes_0000000000"}) {
    Stores s;
    s.start(0);
    s.start(1);
    s.sessions[1].failing[path] = ZkCode::kNoAuth;
    s.create(0, {binding("t", "a")});
    s.sessions[1].failing.clear();
    s.executor.advance(kReadRetryDelay);
    CHECK(s.known(1) == 1);
    s.create(0, {binding("u", "a")});
    CHECK(s.known(1) == 2);
  }
}

TEST_CASE("a revocation takes effect once its znode is readable again") {
  Stores s;
  s.start(0);
  s.start(1);
  s.create(0, {binding("t", "a")});
  s.sessions[1].failing["/kafka-acl/Topic/t"] = ZkCode::kNoAuth;
  s.stores[0].remove({AclFilter{}}, [](const auto&) {});
  s.executor.run();
  REQUIRE(s.may_read(1, "a", "t"));
  s.sessions[1].failing.clear();
  s.executor.advance(kReadRetryDelay);
  CHECK_FALSE(s.may_read(1, "a", "t"));
}

TEST_CASE("a reload of the ACLs needs no permission to create the parent znodes") {
  Stores s;
  s.start(0);
  s.start(1);
  s.create(0, {binding("t", "a")});
  s.sessions[1].failing["/kafka-acl/Topic/t"] = ZkCode::kNoAuth;  // causes the reload
  s.stores[0].remove({AclFilter{}}, [](const auto&) {});
  s.executor.run();
  s.sessions[1].failing.clear();
  s.sessions[1].failing_create["/kafka-acl"] = ZkCode::kNoAuth;
  s.executor.advance(kReadRetryDelay);
  CHECK_FALSE(s.may_read(1, "a", "t"));
}

TEST_CASE("deleting an ACL fails if its znode cannot be read") {
  Stores s;
  s.start(0);
  s.create(0, {binding("t", "a")});
  s.sessions[0].failing["/kafka-acl/Topic/t"] = ZkCode::kNoAuth;
  size_t broker = 0;
  SUBCASE("the ACL is cached") {}
  SUBCASE("the broker has never read it") {
    broker = 1;
    s.sessions[1].failing = s.sessions[0].failing;
    s.start(1);
  }
  AclFilter of_user;
  of_user.principal = binding("t", "a").entry.principal;
  std::vector<AclStore::Removed> removed;
  s.stores[broker].remove({of_user}, [&](const auto& r) { removed = r.at(0).matches; });
  s.executor.run();
  REQUIRE(removed.size() == 1);
  CHECK_FALSE(removed[0].error.ok());
}

TEST_CASE("an ACL with an empty host matches no client and does not affect other ACLs") {
  Stores s;
  s.start(0);
  AclBinding nowhere = binding("t", "b");
  nowhere.entry.host.clear();
  CHECK(s.create(0, {nowhere, binding("t", "a")}).at(0).ok());
  s.start(1);
  CHECK(s.may_read(1, "a", "t"));
  CHECK_FALSE(s.may_read(1, "b", "t"));
}

TEST_CASE("a filter with an unknown resource or pattern type deletes nothing") {
  Stores s;
  s.start(0);
  s.create(0, {binding("t", "a")});
  AclFilter pattern, type;
  pattern.name = type.name = "t";
  pattern.type = kafka::ResourceType::kTopic;
  pattern.pattern = kafka::PatternType::kUnknown;
  type.type = static_cast<kafka::ResourceType>(10);  // of a later release
  type.pattern = kafka::PatternType::kLiteral;
  for (const AclFilter& filter : {pattern, type}) {
    std::vector<AclStore::FilterResult> removed;
    s.stores[0].remove({filter}, [&](auto r) { removed = std::move(r); });
    s.executor.run();
    REQUIRE(removed.size() == 1);
    CHECK(removed[0].matches.empty());
    CHECK(s.known(0) == 1);
    CHECK(s.zk.has("/kafka-acl/Topic/t"));
  }
}

TEST_CASE("each DeleteAcls filter fails if its znode cannot be read, even if no ACL of it is cached") {
  ConfigMap guarded = kSmall;
  guarded["authorizer.class.name"] = "kafka.security.authorizer.AclAuthorizer";
  guarded["super.users"] = "User:ANONYMOUS";
  Node node(guarded);
  node.session->failing["/kafka-acl/Topic/t"] = ZkCode::kSessionExpired;
  kafka::DeleteAclsRequest request;
  request.filters.push_back({2, "t", 3, "User:a", "*", 3, 3});
  request.filters.push_back({2, "t", 3, "User:b", "*", 3, 3});
  request.filters.push_back({2, "other", 3, "User:a", "*", 3, 3});
  const auto results = node.call<kafka::DeleteAclsResponse>(request).filter_results;
  CHECK(results.at(0).error_code == ErrorCode::kUnknownServerError);
  CHECK(results.at(1).error_code == ErrorCode::kUnknownServerError);
  CHECK(results.at(2).error_code == ErrorCode::kNone);
}

TEST_CASE("CreateAcls, DescribeAcls and DeleteAcls respond as Kafka does") {
  ConfigMap guarded = kSmall;
  guarded["authorizer.class.name"] = "kafka.security.authorizer.AclAuthorizer";
  guarded["super.users"] = "User:ANONYMOUS";
  Node node(guarded);
  kafka::CreateAclsRequest create;
  create.creations.push_back({4, "cluster", 3, "User:a", "*", 3, 3});
  create.creations.push_back({2, "", 3, "User:a", "*", 3, 3});
  create.creations.push_back({2, "foo", 4, "User:a", "*", 3, 3});
  const auto created = node.call<kafka::CreateAclsResponse>(create);
  REQUIRE(created.results.size() == 3);
  CHECK(text(created.results[0].error_message) == "The only valid name for the CLUSTER resource is kafka-cluster");
  CHECK(text(created.results[1].error_message) == "Invalid empty resource name");
  CHECK(created.results[2].error_code == ErrorCode::kNone);

  kafka::DescribeAclsRequest describe;
  describe.resource_type_filter = describe.pattern_type_filter = describe.operation = describe.permission_type = 1;
  describe.resource_name_filter = describe.principal_filter = describe.host_filter = std::nullopt;
  const auto described = node.call<kafka::DescribeAclsResponse>(describe);
  REQUIRE(described.resources.size() == 1);
  CHECK(described.resources[0].resource_name == "foo");
  CHECK(described.resources[0].acls.at(0).principal == "User:a");
  describe.pattern_type_filter = 3;
  CHECK(node.call<kafka::DescribeAclsResponse>(describe, 0).resources.empty());

  kafka::DeleteAclsRequest remove;
  remove.filters.push_back({2, "foobar", 2, std::nullopt, std::nullopt, 1, 1});
  const auto gone = node.call<kafka::DeleteAclsResponse>(remove);
  CHECK(gone.filter_results.at(0).matching_acls.at(0).resource_name == "foo");
}

TEST_CASE("SCRAM credentials can be set, described and deleted, and apply immediately") {
  Node node;
  kafka::AlterUserScramCredentialsRequest alter;
  const auto salt = Slice::copy_of(std::string_view("salt"));
  alter.upsertions.push_back({"a/b", 2, 8192, salt, Slice::copy_of(std::string(64, 'x'))});
  alter.upsertions.push_back({"few", 1, 4095, salt, salt});
  alter.upsertions.push_back({"odd", 3, 4096, salt, salt});
  alter.upsertions.push_back({"two", 1, 4096, salt, salt});
  alter.deletions.push_back({"two", 1});
  alter.deletions.push_back({"gone", 1});
  const auto results = node.call<kafka::AlterUserScramCredentialsResponse>(alter).results;
  std::map<std::string, ErrorCode> codes;
  for (const auto& r : results) codes[r.user] = r.error_code;
  CHECK(codes == std::map<std::string, ErrorCode>{{"a/b", ErrorCode::kNone},
                                                  {"few", ErrorCode::kUnacceptableCredential},
                                                  {"gone", ErrorCode::kResourceNotFound},
                                                  {"odd", ErrorCode::kUnsupportedSaslMechanism},
                                                  {"two", ErrorCode::kDuplicateResource}});
  CHECK(node.zk.data("/config/users/a%2Fb").find("SCRAM-SHA-512") != std::string::npos);
  const Credentials& known = node.data.broker->security().credentials();
  REQUIRE(known.scram(sasl::ScramMechanism::kSha512, "a/b"));
  CHECK(known.scram(sasl::ScramMechanism::kSha512, "a/b")->iterations == 8192);
  const auto users =
      node.call<kafka::DescribeUserScramCredentialsResponse>(kafka::DescribeUserScramCredentialsRequest{}).results;
  REQUIRE(users.size() == 1);
  CHECK(users[0].user == "a/b");
  kafka::AlterUserScramCredentialsRequest remove;
  remove.deletions.push_back({"a/b", 2});
  CHECK(node.call<kafka::AlterUserScramCredentialsResponse>(remove).results.at(0).error_code == ErrorCode::kNone);
  CHECK_FALSE(known.scram(sasl::ScramMechanism::kSha512, "a/b"));
}

TEST_CASE("a SCRAM credential stops working whatever happens after its deletion has reached ZooKeeper") {
  Node node;
  const auto salt = Slice::copy_of(std::string_view("salt"));
  for (const int8_t mechanism : {int8_t{1}, int8_t{2}}) {
    kafka::AlterUserScramCredentialsRequest alter;
    alter.upsertions.push_back(
        {"a", mechanism, 4096, salt, Slice::copy_of(std::string(mechanism == 1 ? 32 : 64, 'x'))});
    node.call<kafka::AlterUserScramCredentialsResponse>(alter);
  }
  const Credentials& known = node.data.broker->security().credentials();
  REQUIRE(known.scram(sasl::ScramMechanism::kSha512, "a"));

  SUBCASE("the write is sent twice") { node.session->send_twice = "/config/users/a"; }
  SUBCASE("the session ends before a separate notification could be written") {
    node.session->failing_create[zkpath::kConfigChangePrefix] = ZkCode::kSessionExpired;
  }
  kafka::AlterUserScramCredentialsRequest remove;
  remove.deletions.push_back({"a", 2});
  CHECK(node.call<kafka::AlterUserScramCredentialsResponse>(remove).results.at(0).error_code == ErrorCode::kNone);
  CHECK_FALSE(known.scram(sasl::ScramMechanism::kSha512, "a"));
}

// A reload follows each new session, on the thread that must keep that session alive.
TEST_CASE("a reload of many ACLs costs about as much as the first load, and applies only the differences") {
  constexpr size_t kTopics = 10'000;
  Stores s;
  s.start(0);
  AclSet acls;
  for (const char* user : {"a", "b", "c", "d"}) acls.insert(binding("", user).entry);
  const std::string data = encode_acls(acls);
  for (size_t i = 0; i < kTopics; ++i) {
    s.sessions[0].create("/kafka-acl/Topic/t" + std::to_string(i), data, ZkMode::kPersistent, [](const ZkResult&) {});
  }
  s.executor.run();

  const std::clock_t before = std::clock();  // CPU time, which other processes do not increase
  s.start(1);
  const std::clock_t loaded = std::clock();
  REQUIRE(s.known(1) == kTopics * acls.size());

  const uint64_t version = s.authorizers[1].version();
  s.sessions[0].remove("/kafka-acl/Topic/t7", -1, [](const ZkResult&) {});  // without a notification
  s.sessions[1].expire();
  s.executor.run();
  CHECK(std::clock() - loaded < 10 * (loaded - before));
  CHECK(s.authorizers[1].version() <= version + acls.size());  // the entries of t7
  CHECK_FALSE(s.may_read(1, "a", "t7"));
  CHECK(s.known(1) == (kTopics - 1) * acls.size());
}
