// ACL schemes and path rules.
#include <doctest/doctest.h>

#include "core/zk/pipeline/auth.h"
#include "core/zk/protocol/path.h"
#include "tests/unit/core/zk/harness.h"

using namespace kz;
using namespace kz::zk;
using namespace kz::zk::test;

TEST_CASE("digest ids match DigestAuthenticationProvider") {
  // Printed by org.apache.zookeeper.server.auth.DigestAuthenticationProvider of 3.8.0.
  CHECK(Authenticator::digest_id("user:password") == "user:tpUq/4Pn5A64fVZyQ0gOJ8ZWqkY=");
  CHECK(Authenticator::digest_id("a:b:c") == "a:cLzgnoJ6mP5qz3w+mwvPE2vDgu0=");
  CHECK(Authenticator::digest_id("u:p", "SHA-256").size() == 2 + 44);
  CHECK(Authenticator::digest_id("u:p", "no such algorithm").empty());
}

TEST_CASE("ip ACLs match IPv4 and IPv6 addresses and masks") {
  for (const char* good :
       {"1.2.3.4", "10.0.0.0/8", "0.0.0.0/0", "::1", "fe80::/10", "1:2:3:4:5:6:7:8", "::ffff:1.2.3.4"}) {
    CAPTURE(good);
    CHECK(is_ip_expression(good));
  }
  for (const char* bad : {"", "1.2.3", "1.2.3.4.5", "1.2.3.256", "1.2.3.x", "1.2.3.4/33", "1.2.3.4/", "1.2.3.4/-1",
                          "1:2:3", ":::", "1::2::3", "::1/129", "12345::", "1:2:3:4:5:6:7:8:9", "::1:"}) {
    CAPTURE(bad);
    CHECK_FALSE(is_ip_expression(bad));
  }
  const auto matches = [](const char* address, const char* expression) {
    return IndexedAcl({{kPermRead, {"ip", expression}}}).perms_of_address(address) == kPermRead;
  };
  CHECK(matches("10.1.2.3", "10.0.0.0/8"));
  CHECK_FALSE(matches("11.1.2.3", "10.0.0.0/8"));
  CHECK(matches("10.1.2.131", "10.1.2.128/25"));
  CHECK_FALSE(matches("10.1.2.127", "10.1.2.128/25"));
  CHECK(matches("9.9.9.9", "0.0.0.0/0"));
  CHECK(matches("fe80::1", "fe80:0::0/10"));
  CHECK_FALSE(matches("1.2.3.4", "::1"));
  CHECK_FALSE(matches("1.2.3.4", "::/0"));
  CHECK_FALSE(matches("no address", "0.0.0.0/0"));
  CHECK(matches("10.1.2.3", "10.9.9.9/8"));
}

TEST_CASE("the permissions of all matching entries add up") {
  const IndexedAcl acl({{kPermRead, {"ip", "10.0.0.0/8"}},
                        {kPermWrite, {"ip", "10.7.0.0/8"}},
                        {kPermCreate, {"ip", "10.1.2.3"}},
                        {kPermAdmin, {"ip", "10.1.2.4"}},
                        {kPermRead, {"digest", "a:b"}},
                        {kPermDelete, {"digest", "a:b"}},
                        {kPermAdmin, {"sasl", "a:b"}}});
  CHECK(acl.perms_of_address("10.1.2.3") == (kPermRead | kPermWrite | kPermCreate));
  CHECK(acl.perms_of({"digest", "a:b"}) == (kPermRead | kPermDelete));
  CHECK(acl.perms_of_all_sasl_users() == kPermAdmin);
  CHECK(acl.perms_of_anyone() == 0);
}

TEST_CASE("a certificate subject becomes an x509 id and may be the super user") {
  const Authenticator auth(config_of("secureClientPort=2281\nX509AuthenticationProvider.superUser=CN=boss\n"));
  Ids alice, boss;
  auth.add_certificate("CN=alice,O=x", alice);
  auth.add_certificate("CN=boss", boss);
  CHECK(alice == Ids{{"x509", "CN=alice,O=x"}});
  const IndexedAcl hers({{kPermRead, {"x509", "CN=alice,O=x"}}});
  CHECK(auth.allowed(hers, kPermRead, alice));
  CHECK_FALSE(auth.allowed(hers, kPermWrite, alice));
  CHECK(auth.allowed(hers, kPermWrite, boss));
  CHECK_FALSE(auth.allowed(hers, kPermRead, {{"x509", "CN=alice"}}));
  int64_t room = 1000;
  CHECK(auth.fix_up({{kPermRead, {"auth", ""}}}, alice, room) == hers.entries());
  CHECK_FALSE(auth.fix_up({{kPermRead, {"x509", "no name"}}}, alice, room));
}

TEST_CASE("addAuth with x509 succeeds only with a certificate, and adds no id") {
  const Authenticator auth(config_of("secureClientPort=2281\nX509AuthenticationProvider.superUser=CN=boss\n"));
  Ids ids;
  CHECK(auth.authenticate("x509", bytes("CN=boss"), ids) == KeeperCode::kAuthFailed);
  auth.add_certificate("CN=alice", ids);
  CHECK(auth.authenticate("x509", bytes("CN=boss"), ids) == KeeperCode::kOk);
  CHECK(ids == Ids{{"x509", "CN=alice"}});
}

TEST_CASE("a path with an overlong UTF-8 sequence is invalid") {
  for (const char* path : {"/a\xc1\x81", "/a\xe0\x81\x81", "/a\xf0\x80\x81\x81", "/a\xe0\x80\xafz", "/a\xe0\x9f\xbf"}) {
    CAPTURE(hex(path));
    CHECK(path_problem(path) == "invalid character");
  }
  CHECK(path_valid("/\xdf\xbf/\xe0\xa0\x80"));  // U+07FF and U+0800
}

TEST_CASE("ACL checks honor permissions, ids, super users and skipACL") {
  const ZooConfig config =
      config_of("DigestAuthenticationProvider.superDigest=" + Authenticator::digest_id("super:x") + "\n");
  const Authenticator auth(config);
  const Ids nobody{{"ip", "1.2.3.4"}};
  Ids bob = nobody;
  REQUIRE(auth.authenticate("digest", bytes("bob:pw"), bob) == KeeperCode::kOk);
  Ids root = nobody;
  REQUIRE(auth.authenticate("digest", bytes("super:x"), root) == KeeperCode::kOk);
  const IndexedAcl acl(
      {{kPermRead, {"digest", Authenticator::digest_id("bob:pw")}}, {kPermWrite, {"ip", "1.2.3.0/24"}}});
  CHECK_FALSE(auth.allowed(acl, kPermRead, nobody));
  CHECK(auth.allowed(acl, kPermRead, bob));
  CHECK(auth.allowed(acl, kPermWrite, nobody));
  CHECK_FALSE(auth.allowed(acl, kPermAdmin, bob));
  CHECK(auth.allowed(acl, kPermAdmin | kPermRead, bob));
  CHECK(auth.allowed(acl, kPermAdmin, root));
  CHECK(auth.allowed({}, kPermAdmin, nobody));
  const Authenticator sasl(
      config_of("authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n"
                "superUser.1=boss\nletAnySaslUserDoX=anybody\n"));
  CHECK(sasl.allowed(IndexedAcl({{kPermRead, {"sasl", "x"}}}), kPermRead, {{"sasl", "x"}}));
  CHECK_FALSE(sasl.allowed(IndexedAcl({{kPermRead, {"sasl", "x"}}}), kPermRead, {{"sasl", "y"}}));
  CHECK(sasl.allowed(IndexedAcl({{kPermRead, {"sasl", "x"}}}), kPermRead, {{"sasl", "super"}}));
  CHECK(sasl.allowed(IndexedAcl({{kPermRead, {"sasl", "anybody"}}}), kPermRead, {{"sasl", "y"}}));
  CHECK_FALSE(
      auth.allowed(IndexedAcl({{kPermRead, {"sasl", "x"}}}), kPermRead, {{"sasl", "x"}}));  // without its provider
  Ids boss;
  sasl.add_sasl_user("boss", boss);
  CHECK(boss == Ids{{"sasl", "boss"}, {"super", ""}});
  CHECK(auth.allowed(IndexedAcl(open_acl()), kPermAdmin, nobody));
  CHECK(Authenticator(config_of("skipACL=yes\n")).allowed(acl, kPermAdmin, nobody));
  CHECK(auth.authenticate("nope", bytes("x"), bob) == KeeperCode::kAuthFailed);
  CHECK(auth.authenticate("digest", {}, bob) == KeeperCode::kAuthFailed);
  CHECK(Authenticator(config_of("DigestAuthenticationProvider.enabled=false\n"))
            .authenticate("digest", bytes("a:b"), bob) == KeeperCode::kAuthFailed);
}

TEST_CASE("ACLs are validated and expanded before they are stored") {
  const ZooConfig config = config_of();
  const Authenticator auth(config);
  Ids bob{{"ip", "1.2.3.4"}};
  auth.authenticate("digest", bytes("bob:pw"), bob);
  const Id bob_id{"digest", Authenticator::digest_id("bob:pw")};
  int64_t room = 1000;
  CHECK_FALSE(auth.fix_up({}, bob, room).has_value());
  CHECK(auth.fix_up({{31, {"auth", "whatever"}}}, bob, room) == AclList{{31, bob_id}});
  CHECK_FALSE(auth.fix_up({{31, {"auth", ""}}}, {{"ip", "1.2.3.4"}}, room).has_value());
  CHECK(auth.fix_up({{1, bob_id}, {1, bob_id}, {2, bob_id}}, bob, room)->size() == 2);
  for (const Id& bad : {Id{"digest", "nocolon"}, Id{"digest", "user:"}, Id{"digest", "a:b:c"}, Id{"world", "someone"},
                        Id{"nope", "x"}, Id{"", ""}, Id{"ip", "x"}}) {
    CAPTURE(bad.scheme + "," + bad.id);
    CHECK_FALSE(auth.fix_up({{31, bad}}, bob, room).has_value());
  }
}

TEST_CASE("path validation matches PathUtils") {
  for (const char* good : {"/", "/a", "/a/b", "/.a", "/a.", "/...", "/a..b", "/a/..b", "/\u00e4", "/a b", "/\u4e2d"}) {
    CAPTURE(good);
    CHECK(path_problem(good) == "");
  }
  for (const char* bad :
       {"",        "a",       "/a/",     "//",          "/a//b", "/.",      "/..",          "/a/.",    "/a/..",
        "/a/./b",  "/a/../b", "/\x01",   "/\x1f",       "/\x7f", "/\u0080", "/\u009f",      "/\ue000", "/\uf8ff",
        "/\ufff0", "/\ufffc", "/\ufffd", "/\U0001F600", "/\xff", "/\xc3",   "/\xed\xa0\x80"}) {
    CAPTURE(bad);
    CHECK(path_problem(bad) != "");
  }
  CHECK(path_problem(std::string_view("/a\0b", 4)) == "null character not allowed");
  CHECK(path_problem("/a//b") == "empty node name specified");
  CHECK(path_problem("/a/../b") == "relative paths not allowed");
}

TEST_CASE("an admin server client must be a superuser") {
  const auto check = [](const std::string& settings, const HttpCredentials& client) {
    return Authenticator(config_of(settings)).authorize_admin(client);
  };
  const std::string super =
      "DigestAuthenticationProvider.superDigest=" + Authenticator::digest_id("root:secret") + "\n";
  CHECK(check(super, {"digest root:secret", ""}) == KeeperCode::kOk);
  CHECK(check(super, {"digest root:wrong", ""}) == KeeperCode::kNoAuth);
  CHECK(check("", {"digest root:secret", ""}) == KeeperCode::kNoAuth);
  CHECK(check("skipACL=yes\n", {"digest root:secret", ""}) == KeeperCode::kNoAuth);
  for (const char* text : {"", "digest", "Basic cm9vdA==", "world anyone", "super", "sasl root", "x509", "ip"}) {
    CAPTURE(text);
    CHECK(check(super, {text, ""}) == KeeperCode::kAuthFailed);
  }
  CHECK(check(super + "DigestAuthenticationProvider.enabled=false\n", {"digest root:secret", ""}) ==
        KeeperCode::kAuthFailed);

  const std::string x509 =
      "authProvider.1=org.apache.zookeeper.server.auth.X509AuthenticationProvider\n"
      "X509AuthenticationProvider.superUser=CN=backup\n";
  CHECK(check(x509, {"x509", "CN=backup"}) == KeeperCode::kOk);
  CHECK(check(x509, {"x509", "CN=other"}) == KeeperCode::kNoAuth);
  CHECK(check(x509, {"x509 CN=backup", ""}) == KeeperCode::kAuthFailed);
}
