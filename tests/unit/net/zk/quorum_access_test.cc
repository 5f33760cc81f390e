// Tests access to the election port: SASL, certificates and the migration from plaintext to TLS.
#include <atomic>
#include <filesystem>
#include <fstream>

#include "core/base/log.h"
#include "tests/unit/net/zk/quorum_cnx_fixture.h"
#include "tests/unit/net/zk/quorum_tls.h"

using namespace kz;
using namespace kz::net;
using net::test::Authority;
using net::test::eventually;
using net::test::initial_message;
using net::test::message;
using net::test::password;
using net::test::quorum_tls;
using net::test::QuorumCnxFixture;
using net::test::SocketClient;

namespace {

// Notices that a reload of the stores has failed, which only the log shows.
class FailedReload {
 public:
  FailedReload() {
    logged_ = false;
    log::set_sink([](const log::Line& line) {
      if (line.logger == "QuorumTls" && line.level == log::Level::kError) logged_ = true;
    });
  }
  ~FailedReload() { log::set_sink(nullptr); }

  bool happens() const {
    return eventually([] { return logged_.load(); });
  }

 private:
  static inline std::atomic<bool> logged_ = false;
};

}  // namespace

TEST_CASE("servers authenticate in both directions, and unauthenticated servers exchange no messages") {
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
  SocketClient unauthenticated(f.port(1));
  unauthenticated.write(initial_message(3) + message(5));  // skips authentication
  CHECK(unauthenticated.closed_by_peer());
  f.on([&] {
    CHECK(f.peers[3].heard.empty());
    CHECK_FALSE(f.peers[1].has("+3"));
    CHECK_FALSE(f.peers[2].has("+3"));
  });
  // Stop the server in the middle of an authentication.
  SocketClient slow(f.port(1));
  slow.write(initial_message(3) + std::string(zab::QuorumAuth::learner("peer", "secret", "x").begin().out.text()));
  CHECK(slow.read(16).size() == 16);
  f.stop(1);
  CHECK(slow.read(1 << 16).size() < 1 << 16);  // reads up to the end of the stream
}

TEST_CASE("a server that does not require SASL accepts unauthenticated peers") {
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

TEST_CASE("servers authenticate over TLS, whichever side connects first") {
  Authority ca;
  QuorumCnxFixture f;
  for (ServerId id = 1; id <= 2; ++id)
    f.start(id, password("secret"), quorum_tls(ca.issue(std::to_string(id), net::test::kHere), ca.trust()));
  f.send(1, 2, 11);
  CHECK(f.hears(2, 1, 11));
  f.send(2, 1, 22);
  CHECK(f.hears(1, 2, 22));
}

TEST_CASE("a server without a valid certificate is rejected without affecting the others") {
  Authority ca, other("other authority");
  const auto good = [&] { return quorum_tls(ca.issue("server", net::test::kHere), ca.trust()); };
  const std::pair<const char*, std::shared_ptr<const QuorumTls>> untrusted_configs[] = {
      {"plain", std::make_shared<QuorumTls>()},
      {"another authority", quorum_tls(other.issue("server", net::test::kHere), ca.trust())},
      {"another host", quorum_tls(ca.issue("server", "DNS:elsewhere.test"), ca.trust())},
      {"trusts nobody here", quorum_tls(ca.issue("server", net::test::kHere), other.trust())},
  };
  for (const auto& [name, tls] : untrusted_configs) {
    for (const ServerId untrusted : {1, 3}) {  // the smallest and the largest server ID
      CAPTURE(name);
      CAPTURE(untrusted);
      QuorumCnxFixture f;
      const ServerId a = untrusted == 1 ? 2 : 1, b = untrusted == 1 ? 3 : 2;
      f.start(a, {}, good());
      f.start(b, {}, good());
      f.start(untrusted, {}, tls);
      f.send(untrusted, a, 31);
      f.send(a, untrusted, 13);
      if (untrusted == 3) CHECK(f.until([&] { return f.peers[untrusted].has("-" + std::to_string(a)); }));
      CHECK(f.until([&] { return f.peers[a].has("-" + std::to_string(untrusted)); }));
      f.send(a, b, 12);
      CHECK(f.hears(b, a, 12));
      f.on([&] {
        CHECK(f.peers[untrusted].heard.empty());
        CHECK(f.peers[a].heard.empty());
      });
    }
  }
}

TEST_CASE("port unification keeps servers connected at every step of a migration to TLS") {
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

TEST_CASE("a failed reload is tried again although the files look the same") {
  Authority ca;
  QuorumCnxFixture f;
  QuorumTlsOptions options = net::test::quorum_tls_options(ca.issue("server", net::test::kHere), ca.trust());
  options.reload = true;
  options.reload_interval = ms(2);
  std::shared_ptr<const QuorumTls> own;
  std::shared_ptr<const TlsContext> first;
  f.on([&] {
    own = *QuorumTls::make(f.reactor, options);
    first = own->accepting().context;
  });
  // Like chown, this changes whether the store can be loaded, but not its inode, size or modification time.
  const std::string& path = options.settings.key_store.location;
  const auto renewed_at = std::filesystem::last_write_time(path) + std::chrono::hours(1);
  const auto overwrite_start = [&](const char* text) {
    f.on([&] {
      std::fstream(path, std::ios::in | std::ios::out) << text;
      std::filesystem::last_write_time(path, renewed_at);
    });
  };
  const FailedReload failure;
  overwrite_start("xxxxx");
  CHECK(failure.happens());
  overwrite_start("-----");
  CHECK(f.until([&] { return own->accepting().context != first; }));
  f.on([&] { own.reset(); });
}

TEST_CASE("renewed certificates are used for new connections, and invalid stores are ignored") {
  Authority ca, next("next authority");
  QuorumCnxFixture f;
  QuorumTlsOptions options = net::test::quorum_tls_options(ca.issue("server", net::test::kHere), ca.trust());
  options.reload = true;
  options.reload_interval = ms(2);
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
  const auto renewed_tls = [&] { return quorum_tls(next.issue("server", net::test::kHere), next.trust()); };
  f.start(2, {}, renewed_tls());
  f.send(2, 1, 21);
  REQUIRE(f.until([&] { return f.peers[2].has("-1"); }));
  const FailedReload failure;
  const auto first = context();                                       // kept so that its address is not reused
  replace(options.settings.key_store.location, ca.trust().location);  // contains no private key
  replace(options.settings.trust_store.location, next.trust().location);
  CHECK(failure.happens());
  CHECK(context() == first);
  replace(options.settings.key_store.location, next.issue("server", net::test::kHere).location);
  REQUIRE(eventually([&] { return context() != first; }));
  f.send(2, 1, 22);
  CHECK(f.hears(1, 2, 22));
  f.on([&] { own.reset(); });
}
