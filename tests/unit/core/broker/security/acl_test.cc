// ACL encoding in ZooKeeper, filters and authorization decisions. Sources: AclAuthorizerTest.scala, AclEntryTest.scala,
// ResourcePatternFilterTest.java @ 3.4.0.
#include <doctest/doctest.h>

#include "core/broker/security/authorizer.h"

namespace kz::broker {
namespace {

using enum kafka::AclOperation;
using kafka::AclOperation;
using kafka::AclPermission;
using kafka::PatternType;
using kafka::ResourceType;

constexpr auto kTopic = ResourceType::kTopic;
constexpr auto kPrefixed = PatternType::kPrefixed;

AclEntry allow(std::string principal, AclOperation operation, std::string host = "*") {
  return {std::move(principal), std::move(host), operation, AclPermission::kAllow};
}
AclEntry deny(std::string principal, AclOperation operation) {
  return {std::move(principal), "*", operation, AclPermission::kDeny};
}

TEST_CASE("ACLs and their change notifications use Kafka's format") {
  const std::string json =
      R"({"version":1,"acls":[{"principal":"User:alice","permissionType":"Allow","operation":"DescribeConfigs","host":"*"}]})";
  const auto acls = decode_acls(json);
  REQUIRE(acls);
  CHECK(*acls == AclSet{allow("User:alice", kDescribeConfigs)});
  CHECK(encode_acls(*acls) == json);
  CHECK(decode_acls("")->empty());
  for (const char* bad :
       {"x", "{}", R"({"version":2,"acls":[]})", R"({"version":1,"acls":[{"principal":"alice"}]})",
        // Malformed deny entries must be rejected, because they would deny nothing.
        R"({"version":1,"acls":[{"principal":"User:a","permissionType":"Deny","operation":"Read"}]})",
        R"({"version":1,"acls":[{"principal":"User:a","permissionType":"Deny","operation":"Raed","host":"*"}]})",
        R"({"version":1,"acls":[{"principal":"User:a","permissionType":"Deny","operation":"Any","host":"*"}]})",
        R"({"version":1,"acls":[{"principal":"User:a","permissionType":"Any","operation":"Read","host":"*"}]})"}) {
    INFO(bad);
    CHECK_FALSE(decode_acls(bad));
  }
  const AclResource literal{ResourceType::kTransactionalId, PatternType::kLiteral, "a:b"};
  const AclResource prefixed{kTopic, kPrefixed, "foo"};
  CHECK(encode_acl_change(literal) == "TRANSACTIONAL_ID:a:b");
  CHECK(decode_acl_change("TransactionalId:a:b") == literal);
  CHECK(encode_acl_change(prefixed) == R"({"version":1,"resourceType":"TOPIC","name":"foo","patternType":"PREFIXED"})");
  CHECK(decode_acl_change(encode_acl_change(prefixed)) == prefixed);
  CHECK(acl_path(literal) == "/kafka-acl/TransactionalId/a:b");
  CHECK(acl_path(prefixed) == "/kafka-acl-extended/prefixed/Topic/foo");
}

TEST_CASE("ACL filters match by name and pattern type") {
  const AclResource foo{kTopic, PatternType::kLiteral, "foo"}, fo{kTopic, kPrefixed, "fo"},
      all{kTopic, PatternType::kLiteral, "*"};
  AclFilter filter;
  filter.type = kTopic;
  filter.name = "foo";
  filter.pattern = PatternType::kMatch;
  CHECK((filter.matches(foo) && filter.matches(fo) && filter.matches(all)));
  CHECK(filter.named_resources().empty());
  filter.pattern = PatternType::kAny;
  CHECK((filter.matches(foo) && !filter.matches(fo) && !filter.matches(all)));
  CHECK(filter.named_resources().size() == 2);
  filter.pattern = kPrefixed;
  CHECK_FALSE(filter.matches(foo));
  CHECK(filter.named_resources().size() == 1);
  filter.type = static_cast<ResourceType>(10);
  CHECK(filter.named_resources().empty());
}

struct Decisions {
  Authorizer authorizer;
  explicit Decisions(Authorizer::Config config = {}) : authorizer(std::move(config)) {}
  bool may(std::string_view who, AclOperation operation, std::string_view topic, std::string_view host = "h") const {
    return authorizer.allows({who, host, 0}, operation, kTopic, topic);
  }
};

TEST_CASE("access is denied by default, and Deny overrides Allow") {
  Decisions d({{"User:admin"}, false});
  CHECK_FALSE(d.may("User:alice", kRead, "t"));
  CHECK(d.may("User:admin", kAlter, "t"));
  d.authorizer.set({kTopic, PatternType::kLiteral, "t"}, {allow("User:alice", kRead), allow("User:bob", kAll, "h2")});
  CHECK(d.may("User:alice", kRead, "t"));
  CHECK(d.may("User:alice", kDescribe, "t"));  // Read implies Describe
  CHECK_FALSE(d.may("User:alice", kWrite, "t"));
  CHECK_FALSE(d.may("User:alice", kRead, "t2"));
  CHECK(d.may("User:bob", kDelete, "t", "h2"));
  CHECK_FALSE(d.may("User:bob", kDelete, "t", "h"));
  d.authorizer.set({kTopic, PatternType::kLiteral, "*"}, {deny("User:*", kRead)});
  CHECK_FALSE(d.may("User:alice", kRead, "t"));
  CHECK(d.may("User:alice", kDescribe, "t"));
  CHECK(d.may("User:admin", kRead, "t"));
}

TEST_CASE("all matching prefixed ACLs apply") {
  Decisions d;
  for (const char* prefix : {"a", "abc", "abd", "ab", "b"}) {
    d.authorizer.set({kTopic, kPrefixed, prefix}, {allow("User:" + std::string(prefix), kRead)});
  }
  const auto readers = [&](std::string_view topic) {
    std::string out;
    for (const char* user : {"a", "ab", "abc", "abd", "b"}) {
      if (d.may("User:" + std::string(user), kRead, topic)) out += std::string(user) + " ";
    }
    return out;
  };
  CHECK(readers("abcd") == "a ab abc ");
  CHECK(readers("abda") == "a ab abd ");
  CHECK(readers("ac") == "a ");
  CHECK(readers("abz") == "a ab ");
  CHECK(readers("bz") == "b ");
  CHECK(readers("c").empty());
}

TEST_CASE("allow.everyone.if.no.acl.found applies only to resources without ACLs") {
  Decisions d({{}, true});
  CHECK(d.may("User:alice", kWrite, "t"));
  d.authorizer.set({kTopic, kPrefixed, "t"}, {allow("User:bob", kWrite)});
  CHECK_FALSE(d.may("User:alice", kWrite, "t"));
  CHECK(d.may("User:alice", kWrite, "u"));
}

TEST_CASE("authorization by resource type needs an Allow that no Deny covers") {
  Decisions d;
  const auto some = [&] { return d.authorizer.allows_some({"User:alice", "h", 22}, kWrite, kTopic); };
  CHECK_FALSE(some());
  d.authorizer.set({kTopic, kPrefixed, "foo"}, {allow("User:alice", kWrite)});
  CHECK(some());
  d.authorizer.set({kTopic, kPrefixed, "f"}, {deny("User:alice", kWrite)});
  CHECK_FALSE(some());
  d.authorizer.set({kTopic, PatternType::kLiteral, "bar"}, {allow("User:*", kAll)});
  CHECK(some());
  d.authorizer.set({kTopic, PatternType::kLiteral, "*"}, {deny("User:*", kAll)});
  CHECK_FALSE(some());
}

}  // namespace
}  // namespace kz::broker
