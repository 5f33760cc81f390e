// Who may talk on the election ports: passwords, certificates, and the change from plain connections to TLS.
#include <filesystem>
#include <thread>

#include "tests/unit/net/quorum_cnx_fixture.h"
#include "tests/unit/net/zk/quorum_tls.h"

using namespace kz;
using namespace kz::net;
using net::test::Authority;
using net::test::eventually;
using net::test::greeting;
using net::test::message;
using net::test::password;
using net::test::quorum_tls;
using net::test::QuorumCnxFixture;
using net::test::SocketClient;

TEST_CASE("servers authenticate, whichever knocks; who has no password hears nothing and is not heard") {
  QuorumCnxFixture f;
  f.start(1, password("secret"));
  f.start(2, password("secret"));
  f.start(3, password("guess"));
  f.send(1, 2, 11);
  CHECK(f.hears(2, 1, 11));
  f.send(2, 1, 22);
  CHECK(f.hears(1, 2, 22));
  f.send(3, 1, 31);
  f.send(2, 3, 23);
  REQUIRE(f.until([&] { return f.peers[3].has("-1"); }));
  SocketClient mute(f.port(1));
  mute.write(greeting(3) + message(5));  // does not try
  CHECK(mute.closed_by_peer());
  f.on([&] {
    CHECK(f.peers[3].heard.empty());
    CHECK_FALSE(f.peers[1].has("+3"));
    CHECK_FALSE(f.peers[2].has("+3"));
  });
  // One that is in the middle of it when the server goes.
  SocketClient slow(f.port(1));
  slow.write(greeting(3) + std::string(zab::QuorumAuth::learner("peer", "secret", "x").begin().text()));
  CHECK(slow.read(16).size() == 16);
  f.stop(1);
  CHECK(slow.read(1 << 16).size() < 1 << 16);  // the rest, and the end
}

TEST_CASE("a server that does not require passwords lets those pass who have none") {
  QuorumCnxFixture f;
  QuorumSasl lenient = password("secret");
  lenient.required = lenient.as_learner = false;
  f.start(1, lenient);
  f.start(2, password("secret"));
  f.start(3);
  f.send(2, 1, 21);
  CHECK(f.hears(1, 2, 21));
  f.send(3, 1, 31);
  CHECK(f.hears(1, 3, 31));
}

TEST_CASE("servers speak TLS, whichever knocks, and authenticate inside it") {
  Authority ca;
  QuorumCnxFixture f;
  for (ServerId id = 1; id <= 2; ++id)
    f.start(id, password("secret"), quorum_tls(ca.issue(std::to_string(id), net::test::kHere), ca.trust()));
  f.send(1, 2, 11);
  CHECK(f.hears(2, 1, 11));
  f.send(2, 1, 22);
  CHECK(f.hears(1, 2, 22));
}

TEST_CASE("who has no fitting certificate, or none, stays outside; the others go on") {
  Authority ca, other("other authority");
  const auto good = [&] { return quorum_tls(ca.issue("server", net::test::kHere), ca.trust()); };
  const std::pair<const char*, std::shared_ptr<const QuorumTls>> strangers[] = {
      {"plain", std::make_shared<QuorumTls>()},
      {"another authority", quorum_tls(other.issue("server", net::test::kHere), ca.trust())},
      {"another host", quorum_tls(ca.issue("server", "DNS:elsewhere.test"), ca.trust())},
      {"trusts nobody here", quorum_tls(ca.issue("server", net::test::kHere), other.trust())},
  };
  for (const auto& [name, tls] : strangers) {
    for (const ServerId stranger : {1, 3}) {  // the one that knocks, and the one that opens
      CAPTURE(name);
      CAPTURE(stranger);
      QuorumCnxFixture f;
      const ServerId a = stranger == 1 ? 2 : 1, b = stranger == 1 ? 3 : 2;
      f.start(a, {}, good());
      f.start(b, {}, good());
      f.start(stranger, {}, tls);
      f.send(stranger, a, 31);
      f.send(a, stranger, 13);
      if (stranger == 3) CHECK(f.until([&] { return f.peers[stranger].has("-" + std::to_string(a)); }));
      CHECK(f.until([&] { return f.peers[a].has("-" + std::to_string(stranger)); }));
      f.send(a, b, 12);
      CHECK(f.hears(b, a, 12));
      f.on([&] {
        CHECK(f.peers[stranger].heard.empty());
        CHECK(f.peers[a].heard.empty());
      });
    }
  }
}

TEST_CASE("with port unification plain and TLS servers hear each other, at every step of a change") {
  Authority ca;
  const auto plain = [] { return std::make_shared<const QuorumTls>(); };
  const auto both_plain = [&] { return quorum_tls(ca.issue("s", net::test::kHere), ca.trust(), false, true); };
  const auto both_tls = [&] { return quorum_tls(ca.issue("s", net::test::kHere), ca.trust(), true, true); };
  const auto tls = [&] { return quorum_tls(ca.issue("s", net::test::kHere), ca.trust()); };
  const std::pair<std::shared_ptr<const QuorumTls>, std::shared_ptr<const QuorumTls>> steps[] = {
      {plain(), both_plain()}, {both_plain(), both_tls()}, {both_tls(), tls()}};
  for (const auto& [before, after] : steps) {
    for (const bool larger_first : {false, true}) {
      QuorumCnxFixture f;
      f.start(1, {}, larger_first ? before : after);
      f.start(2, {}, larger_first ? after : before);
      f.send(1, 2, 11);
      CHECK(f.hears(2, 1, 11));
      f.send(2, 1, 22);
      CHECK(f.hears(1, 2, 22));
    }
  }
}

TEST_CASE("certificates that are renewed are used for new connections; unreadable ones are not") {
  Authority ca, next("next authority");
  QuorumCnxFixture f;
  QuorumTlsOptions options = net::test::quorum_tls_options(ca.issue("server", net::test::kHere), ca.trust());
  options.reload = true;
  options.look = ms(2);
  const auto replace = [](const std::string& path, const std::string& by) {
    std::filesystem::copy_file(by, path + ".new");
    std::filesystem::rename(path + ".new", path);
  };
  std::shared_ptr<const QuorumTls> own;
  f.on([&] { own = *QuorumTls::make(f.reactor, options); });
  const auto context = [&] {
    std::shared_ptr<const TlsContext> now;
    f.on([&] { now = own->accepting().context; });
    return now;
  };
  f.start(1, {}, own);
  const auto newcomer = [&] { return quorum_tls(next.issue("server", net::test::kHere), next.trust()); };
  f.start(2, {}, newcomer());
  f.send(2, 1, 21);
  REQUIRE(f.until([&] { return f.peers[2].has("-1"); }));
  const auto first = context();                                       // held, so that no later one has its address
  replace(options.settings.key_store.location, ca.trust().location);  // no key in it
  replace(options.settings.trust_store.location, next.trust().location);
  std::this_thread::sleep_for(ms(20));  // it looks several times
  CHECK(context() == first);
  replace(options.settings.key_store.location, next.issue("server", net::test::kHere).location);
  REQUIRE(eventually([&] { return context() != first; }));
  f.send(2, 1, 22);
  CHECK(f.hears(1, 2, 22));
  f.on([&] { own.reset(); });
}
