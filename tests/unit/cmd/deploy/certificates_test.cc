#include <doctest/doctest.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <ctime>
#include <functional>
#include <string>
#include <vector>

#include "cmd/certificates/x509.h"
#include "cmd/deploy/planning/certificate_plan.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/secure_settings.h"
#include "net/tls/tls_self_check.h"

namespace kz::deploy::certificates_test {
namespace {

constexpr int64_t kDay = kCertificateDayMs;
constexpr int64_t kNow = 20'000 * kDay;

Authority ca(int64_t generation, int64_t days = 3000) {
  return {fmt::format("ca{}", generation), generation, kNow + days * kDay, fmt::format("PEM {}\nEND\n", generation),
          std::to_string(generation)};
}

ClusterSpec secure_spec() {
  ClusterSpec spec{.name = "prod", .secure = true};
  for (const char* name : {"a", "b", "c"}) {
    const auto id = static_cast<int32_t>(spec.hosts.size() + 1);
    spec.hosts.push_back({.name = name,
                          .address = fmt::format("{}.example", name),
                          .install_dir = "/opt/kz",
                          .zookeeper = ZooKeeperSpec{.id = id, .data_dir = "/zk"},
                          .broker = BrokerSpec{.id = id, .log_dirs = {"/kafka"}}});
  }
  return spec;
}

// All hosts trust CA 1, whose key is on host a, and have 200 of 365 days left.
ClusterCertificates healthy() {
  ClusterCertificates facts;
  for (const HostSpec& host : secure_spec().hosts) {
    const HostCertificate certificate{"01", "ca1", kNow - 165 * kDay, kNow + 200 * kDay, certificate_names(host)};
    facts[host.name] = {.clock_ms = kNow, .trusted = {ca(1)}, .certificate = certificate};
  }
  facts["a"].signers = {ca(1)};
  return facts;
}

void prepare_rotation(ClusterCertificates& facts) {
  for (auto& [name, files] : facts) files.trusted = {ca(1), ca(2)};
  facts["a"].signers = {ca(1), ca(2)};
}

void finish_rotation(ClusterCertificates& facts) {
  for (auto& [name, files] : facts) {
    files.trusted = {ca(2)};
    files.certificate->issuer = "ca2";
  }
  facts["a"].signers = {ca(2)};
}

void set_life(CertificateFacts& files, int64_t total_days, int64_t days) {
  files.certificate->not_after_ms = kNow + days * kDay;
  files.certificate->not_before_ms = files.certificate->not_after_ms - total_days * kDay;
}

std::string summary(const CertificatePlan& plan) {
  std::vector<std::string> parts;
  for (const Finding& finding : plan.findings) {
    if (finding.level == Level::kProblem) return "problem: " + finding.message();
  }
  if (plan.new_generation) parts.push_back(fmt::format("create ca{} on {}", *plan.new_generation, plan.issuer_host));
  std::vector<std::string> trusted;
  trusted.reserve(plan.trusted.size() + 1);
  for (const Authority& authority : plan.trusted) trusted.push_back(authority.name);
  if (plan.new_generation) trusted.emplace_back("new");
  if (!plan.trust_changes.empty()) {
    parts.push_back(fmt::format("{} trust {}", fmt::join(plan.trust_changes, ""), fmt::join(trusted, "+")));
  }
  std::string hosts;
  for (const CertificateIssue& issue : plan.issues) hosts += issue.host;
  if (!hosts.empty()) parts.push_back(fmt::format("{} from {}", hosts, plan.new_generation ? "new" : plan.issuer));
  if (plan.drop_old) parts.emplace_back("drop");
  for (const Finding& finding : plan.findings) parts.push_back("warning: " + finding.message().substr(0, 17));
  return fmt::format("{}", fmt::join(parts, "; "));
}

TEST_CASE("deploy certificates: the plan for each state and goal") {
  using enum CertificateGoal;
  using Facts = ClusterCertificates;
  const CertificateFacts blank{.clock_ms = kNow};
  const auto unchanged = [](Facts&) {};
  const auto all_blank = [&](Facts& f) { f = {{"a", blank}, {"b", blank}, {"c", blank}}; };
  const auto plant = [](Facts& f) {
    f["b"].trusted.push_back(ca(2));
    f["b"].signers = {ca(2)};
  };
  struct Case {
    const char* name;
    std::function<void(Facts&)> change;
    CertificateOptions options;
    const char* expected;
    std::vector<std::string> pinned{};  // in the file
  };
  const std::vector<Case> cases = {
      {"healthy", unchanged, {}, ""},
      {"new cluster", all_blank, {}, "create ca1 on a; abc trust new; abc from new"},
      {"killed after creating the CA",
       [&](Facts& f) {
         all_blank(f);
         f["a"].signers = {ca(1)};
       },
       {},
       "abc trust ca1; abc from ca1"},
      {"new host", [&](Facts& f) { f["c"] = blank; }, {}, "c trust ca1; c from ca1"},
      {"31 days left", [](Facts& f) { set_life(f["b"], 365, 31); }, {}, ""},
      {"30 days left", [](Facts& f) { set_life(f["b"], 365, 30); }, {}, "b from ca1"},
      {"4 of 9 days left", [](Facts& f) { set_life(f["b"], 9, 4); }, {}, ""},
      {"3 of 9 days left", [](Facts& f) { set_life(f["b"], 9, 3); }, {}, "b from ca1"},
      {"expired", [](Facts& f) { set_life(f["b"], 365, -5); }, {}, "b from ca1"},
      {"new address", [](Facts& f) { f["c"].certificate->names[0] = "old.example"; }, {}, "c from ca1"},
      {"exposed key", [](Facts& f) { f["c"].key_protected = false; }, {}, "c from ca1"},
      {"expires with its CA",
       [](Facts& f) {
         for (auto& [name, files] : f) files.trusted = {ca(1, 10)};
         f["a"].signers = {ca(1, 10)};
         set_life(f["b"], 365, 10);
       },
       {},
       "warning: the CA expires in"},
      {"renew all", unchanged, {kRenew}, "abc from ca1"},
      {"renew one", unchanged, {kRenew, {"b"}}, "b from ca1"},
      {"renew leaves a new host to apply", [&](Facts& f) { f["c"] = blank; }, {kRenew}, "ab from ca1"},
      {"renew before apply", all_blank, {kRenew}, "problem: the cluster has no CA yet"},
      {"CA lost", [](Facts& f) { f.erase("a"); }, {}, "warning: no reachable host"},
      {"CA lost and needed",
       [&](Facts& f) { f["a"] = blank; },
       {},
       "problem: no reachable host has the key of the CA, so no certificate can be issued"},
      {"rotate without the CA",
       [&](Facts& f) { f["a"] = blank; },
       {kRotate},
       "create ca2 on b; bc trust ca1+new; bc from new; drop"},
      {"rotate", unchanged, {kRotate}, "create ca2 on a; abc trust ca1+new; abc from new; drop"},
      {"rotate to a host", unchanged, {kRotate, {"c"}}, "create ca2 on c; abc trust ca1+new; abc from new; drop"},
      {"prepare", unchanged, {kPrepareRotation}, "create ca2 on a; abc trust ca1+new"},
      {"prepare twice", prepare_rotation, {kPrepareRotation}, ""},
      {"resume after the new CA",
       [](Facts& f) { f["b"].signers = {ca(2)}; },
       {kRotate},
       "abc trust ca1+ca2; abc from ca2; drop",
       {"1", "2"}},
      {"resume after one certificate",
       [](Facts& f) {
         prepare_rotation(f);
         f["b"].certificate->issuer = "ca2";
       },
       {kRotate},
       "ac from ca2; drop"},
      {"resume while dropping",
       [](Facts& f) {
         finish_rotation(f);
         f["c"].trusted = {ca(1), ca(2)};
       },
       {kRotate},
       "ab trust ca1+ca2; drop",
       {"1", "2"}},
      {"the new CA is lost during a rotation",
       [](Facts& f) {
         prepare_rotation(f);
         f.erase("a");
       },
       {kRotate},
       "create ca3 on b; bc trust ca1+ca2+new; bc from new; drop"},
      {"apply uses the old CA while clients may lack the new one",
       [&](Facts& f) {
         prepare_rotation(f);
         f["c"] = blank;
       },
       {},
       "c trust ca1+ca2; c from ca1; warning: a rotation of the"},
      {"a returning host does not bring a dropped CA back",
       [](Facts& f) {
         finish_rotation(f);
         f["c"] = healthy()["a"];
       },
       {kRenew, {"c"}},
       "c trust ca2; c from ca2",
       {"2"}},
      {"a planted CA stops apply", plant, {}, "problem: b trusts the CA \"ca2\", which is not in ca-sha256", {"1"}},
      {"a planted CA before the file has fingerprints", plant, {}, "problem: a and b trust different CAs"},
      {"renew removes a planted CA", plant, {kRenew, {"b"}}, "b trust ca1; b from ca1", {"1"}},
      {"a rotation does not adopt a planted CA",
       plant,
       {kRotate},
       "create ca2 on a; abc trust ca1+new; abc from new; drop",
       {"1"}},
      {"a host claims to have the key",
       [](Facts& f) { f["c"].signers = {ca(1)}; },
       {kRotate},
       "problem: a and c each claim to have the key of the CA",
       {"1"}},
      {"an outdated file", finish_rotation, {}, "problem: no reachable host has the CA in ca-sha256", {"1"}},
      {"a host of another cluster does not replace the CA",
       [](Facts& f) {
         f["c"].trusted = f["c"].signers = {ca(7)};
         f["c"].certificate->issuer = "ca7";
       },
       {},
       "problem: a and c trust different CAs"},
  };
  for (const Case& one : cases) {
    CAPTURE(std::string(one.name));
    Facts facts = healthy();
    one.change(facts);
    ClusterSpec spec = secure_spec();
    spec.ca_fingerprints = one.pinned;
    CHECK(summary(plan_certificates(spec, facts, one.options)) == one.expected);
  }
}

TEST_CASE("deploy certificates: a port is stale until it shows the serial and the CAs of the files") {
  const CertificateFacts files = healthy()["a"];
  CHECK(stale_port_text(files, {}) == "");
  CHECK(stale_port_text(files, {{9092, "", "01", {}}, {9093, "", "01", {"ca1"}}}) == "");
  CHECK(stale_port_text(files, {{9092, "", "02", {}}}) == "port 9092 presents certificate 02 instead of 01");
  CHECK(stale_port_text(files, {{2181, "", "01", {"ca0", "ca1"}}}) == "port 2181 trusts [ca0, ca1] instead of [ca1]");
  CHECK(stale_port_text(files, {{2888, "no response", "", {}}}).contains("port 2888 failed: no response"));
  CHECK(days_left(kNow + kDay - 1, kNow) == 0);
  CHECK(days_left(kNow, kNow) == -1);
}

TEST_CASE("deploy certificates: an issued certificate has the host's names, and works for both sides") {
  ClusterSpec spec = secure_spec();
  spec.hosts[0].address = "FD00:0:0::1";
  const std::vector<std::string> names = certificate_names(spec.hosts[0]);
  CHECK(names == std::vector<std::string>{"fd00::1", "a", "localhost", "127.0.0.1"});

  // The signer's clock is an hour ahead of the real one, which the handshake uses.
  const int64_t now_ms = (std::time(nullptr) + 3600) * 1000;
  const std::string authority = pki::generate_authority("prod", 4, now_ms).value();
  const Authority described = pki::read_signer(authority).value();
  CHECK(described.generation == 4);
  CHECK(days_left(described.not_after_ms, now_ms) >= 3650);
  CHECK_FALSE(described.pem.contains("PRIVATE KEY"));
  CHECK(pki::read_authorities(described.pem) == std::vector<Authority>{described});

  const pki::KeyAndRequest own = pki::generate_key_and_request().value();
  pki::CertificateOrder order{own.request, "prod", "a", names};
  const std::string signed_text = pki::sign_host_certificate(authority, order, now_ms).value();
  const HostCertificate certificate = pki::read_host_certificate(own.key + signed_text).value();
  CHECK(certificate.names == names);
  CHECK(certificate.issuer == described.name);
  CHECK(certificate.not_after_ms == now_ms + 365 * kDay);
  CHECK_FALSE(pki::read_host_certificate(pki::generate_key_and_request()->key + signed_text));

  tls::Settings settings;
  settings.key_store.pem = own.key + signed_text;
  settings.trust_store.pem = described.pem;
  CHECK(net::try_handshake(settings, settings));
  settings.trust_store.pem = pki::read_signer(pki::generate_authority("prod", 4, now_ms).value())->pem;
  CHECK_FALSE(net::try_handshake(settings, settings));

  order.days = 9999;
  CHECK(pki::read_host_certificate(own.key + pki::sign_host_certificate(authority, order, now_ms).value())
            ->not_after_ms == described.not_after_ms);
  order.names = {"a,DNS:b"};
  CHECK_FALSE(pki::sign_host_certificate(authority, order, now_ms));
  CHECK_FALSE(pki::sign_host_certificate(authority, {"garbage", "prod", "a", names}, now_ms));
}

TEST_CASE("deploy certificates: a secure spec cannot weaken its settings") {
  const auto rejected = [](Role role, const std::string& key) {
    ClusterSpec spec = secure_spec();
    HostSpec& host = spec.hosts[1];
    (role == Role::kBroker ? host.broker->settings : host.zookeeper->settings)[key] = "weak";
    const bool reported = check_secure_spec(spec).size() == 1;
    CHECK(reported == (server_settings(spec, host, role)[key] != "weak"));
    return reported;
  };
  for (const char* key :
       {"inter.broker.listener.name", "allow.everyone.if.no.acl.found", "authorizer.class.name", "super.users",
        "listener.name.internal.ssl.client.auth", "listener.name.client.sasl.enabled.mechanisms",
        "listener.name.internal.ssl.truststore.location", "zookeeper.ssl.client.enable"}) {
    CAPTURE(std::string(key));
    CHECK(rejected(Role::kBroker, key));
  }
  for (const char* key : {"clientPort", "client.portUnification", "zookeeper.portUnification", "ssl.clientAuth",
                          "ssl.quorum.clientAuth", "admin.enableServer", "sslQuorum"}) {
    CAPTURE(std::string(key));
    CHECK(rejected(Role::kZooKeeper, key));
  }
  CHECK_FALSE(rejected(Role::kBroker, "ssl.cipher.suites"));
  CHECK_FALSE(rejected(Role::kZooKeeper, "ssl.enabledProtocols"));
}

TEST_CASE("deploy certificates: a client file keeps the user's edits when its CAs change") {
  const std::string text = client_file_text(secure_spec(), {ca(1)}, "admin", "secret") + "linger.ms=5\n";
  CHECK(is_client_file(text));
  CHECK(client_file_trusts(text, {ca(1), ca(2)}));
  CHECK_FALSE(client_file_trusts(text, {ca(2)}));
  Settings expected = parse_settings(text);
  expected["ssl.truststore.certificates"] = ca(1).pem + ca(2).pem;
  CHECK(parse_settings(with_client_trust(text, {ca(1), ca(2)})) == expected);
  CHECK(check_user_name("app-1@example.com"));
  for (const char* name : {"", "kz-host", "a\"b", "../a", "a b"}) CHECK_FALSE(check_user_name(name));
}

}  // namespace
}  // namespace kz::deploy::certificates_test
