// Runs the certificate operations against the agent's real handlers, on hosts in a temporary directory.
#include <doctest/doctest.h>
#include <fmt/format.h>
#include <unistd.h>

#include <boost/json/serialize.hpp>
#include <cstdint>
#include <filesystem>
#include <limits>
#include <memory>
#include <mutex>
#include <string>

#include "cmd/deploy/agent/certificates.h"
#include "cmd/deploy/operations/certificates.h"
#include "cmd/deploy/system/files.h"
#include "core/base/result.h"
#include "core/text/text.h"
#include "net/tls/tls_self_check.h"

namespace kz::deploy::certificate_rotation_test {
namespace {

struct SilentFrontend : Frontend {
  int64_t monotonic_ms() override { return 0; }
  int64_t unix_ms() override { return 0; }
  void sleep(int64_t) override {}
  bool interrupted() override { return false; }
  void progress(const std::string&) override {}
  void completed(const std::string&) override {}
  void print(const std::string&) override {}
  void print_findings(const Findings&) override {}
  Fallible<void> confirm(const std::string&, const std::string&) override { return {}; }
};

// What all connections to the agents share.
struct Wire {
  std::mutex mutex;
  std::string traffic;
  int changes_left = 0;  // the run is killed before the change after these
};

class InProcessAgent : public Agent {
 public:
  InProcessAgent(AgentSession session, Wire& wire) : session_(std::move(session)), wire_(wire) {
    add_certificate_handlers(handlers_);
  }
  Fallible<boost::json::value> exchange(std::string_view name, boost::json::value body) override {
    const std::lock_guard lock(wire_.mutex);
    const Handlers::Entry* const entry = handlers_.find(name);
    if (entry == nullptr) return failure("unknown request");
    if (entry->access == Access::kChange && --wire_.changes_left < 0) return failure("killed");
    Fallible<boost::json::value> response = entry->function(session_, body);
    wire_.traffic += boost::json::serialize(body) + boost::json::serialize(response.value_or(nullptr));
    return response;
  }
  Fallible<Done> install_binary(const std::string&, const std::string&) override { return Done{}; }

 private:
  AgentSession session_;
  Wire& wire_;
  Handlers handlers_;
};

struct Hosts {
  const std::filesystem::path dir = std::filesystem::temp_directory_path() / fmt::format("kz-tls-{}", ::getpid());
  ClusterSpec spec{.name = "prod", .secure = true};
  Wire wire;
  SilentFrontend frontend;

  Hosts() {
    for (const char* name : {"a", "b"}) spec.hosts.push_back({name, "127.0.0.1", {}, dir / name});
  }
  ~Hosts() { std::filesystem::remove_all(dir); }

  Deployment connect() {
    Transport transport;
    transport.connect = [this](const ClusterSpec& cluster, const HostSpec& host) -> Fallible<std::unique_ptr<Agent>> {
      return std::make_unique<InProcessAgent>(AgentSession{cluster, host, true}, wire);
    };
    transport.save = [this](const std::string&, const std::string& list) -> Fallible<void> {
      if (--wire.changes_left < 0) return failure("killed");
      spec.ca_fingerprints = comma_list(list);
      return {};
    };
    return {spec, std::move(transport), frontend};
  }

  ClusterCertificates facts() {
    Deployment deployment = connect();
    return gather_certificates(deployment).value();
  }

  // Returns whether the run completed.
  bool run(const CertificateOptions& options, int changes = std::numeric_limits<int>::max()) {
    wire.changes_left = changes;
    const CertificatePlan plan = plan_certificates(spec, facts(), options);
    Deployment deployment = connect();
    const Fallible<void> outcome = run_certificate_plan(deployment, plan, nullptr);
    REQUIRE_MESSAGE((outcome || wire.changes_left < 0), outcome.error().what());
    return outcome.has_value();
  }

  bool can_talk() const {
    return net::try_handshake(host_tls_settings(spec.hosts[0]), host_tls_settings(spec.hosts[1])).has_value();
  }
};

TEST_CASE("deploy certificates: the first run resumes after a kill at any step") {
  for (int changes = 0;; ++changes) {
    CAPTURE(changes);
    Hosts hosts;
    if (hosts.run({}, changes)) break;
    REQUIRE(hosts.run({}));
    CHECK(hosts.can_talk());
    const ClusterCertificates facts = hosts.facts();
    CHECK(plan_certificates(hosts.spec, facts).empty());
    CHECK(facts.at("a").signers.size() + facts.at("b").signers.size() == 1);
  }
}

TEST_CASE("deploy certificates: a rotation that is killed at any step keeps the hosts connected, and resumes" *
          doctest::test_suite("slow")) {
  Hosts hosts;
  REQUIRE(hosts.run({}));
  bool completed = false;
  for (int changes = 0; !completed; ++changes) {
    CAPTURE(changes);
    const int64_t generation = hosts.facts().at("a").trusted.at(0).generation;
    const std::string holder = generation % 2 == 1 ? "b" : "a";
    const CertificateOptions rotate{CertificateGoal::kRotate, {holder}};
    completed = hosts.run(rotate, changes);
    CHECK(hosts.can_talk());
    if (!completed) REQUIRE(hosts.run(rotate));
    CHECK(hosts.can_talk());
    for (const auto& [name, files] : hosts.facts()) {
      REQUIRE(files.trusted.size() == 1);
      CHECK(files.trusted[0].generation == generation + 1);
      CHECK(files.certificate->issuer == files.trusted[0].name);
      CHECK(files.signers.size() == (name == holder ? 1 : 0));
    }
  }
}

TEST_CASE("deploy certificates: no private key passes through the connection to an agent") {
  Hosts hosts;
  for (const CertificateGoal goal : {CertificateGoal::kMaintain, CertificateGoal::kRenew, CertificateGoal::kRotate}) {
    REQUIRE(hosts.run({goal}));
    hosts.facts();
    int key_count = 0;
    for (const auto& file : std::filesystem::recursive_directory_iterator(hosts.dir)) {
      const std::string text = read_text(file.path()).value_or("");
      if (!text.starts_with("-----BEGIN PRIVATE KEY-----\n")) continue;
      ++key_count;
      using enum std::filesystem::perms;
      CHECK(file.status().permissions() == (owner_read | owner_write));
      // In PKCS #8, the second line starts inside the secret number.
      CHECK_FALSE(hosts.wire.traffic.contains(text.substr(text.find('\n') + 66, 24)));
    }
    CHECK(key_count == 3);
  }
  CHECK(hosts.wire.traffic.contains("BEGIN CERTIFICATE REQUEST"));
  CHECK_FALSE(hosts.wire.traffic.contains("PRIVATE KEY"));
}

}  // namespace
}  // namespace kz::deploy::certificate_rotation_test
