// The listeners that cluster.toml adds to those of kz deploy.
#include <doctest/doctest.h>

#include "cmd/deploy/planning/certificate_plan.h"
#include "cmd/deploy/planning/preflight.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "tests/unit/cmd/deploy/planning_fixtures.h"

namespace kz::deploy::fixtures {
namespace {

ClusterSpec with_external(const std::string& protocol, const std::string& top = "") {
  return parsed_spec(three_hosts(
      top + "\n[kafka]\nlisteners = 'EXTERNAL://:9094'\nlistener.security.protocol.map = 'EXTERNAL:" + protocol + "'",
      "kafka.advertised.listeners = 'EXTERNAL://public.example:443'"));
}

TEST_CASE("an extra listener follows that of kz deploy, and other hosts need not reach it") {
  const ClusterSpec spec = with_external("PLAINTEXT");
  CHECK(finding_lines(check_spec(spec)) == "");
  Settings last = server_settings(spec, spec.hosts[2], Role::kBroker);
  CHECK(last["listeners"] == "PLAINTEXT://:9092,EXTERNAL://:9094");
  CHECK(last["advertised.listeners"] == "PLAINTEXT://c:9092,EXTERNAL://public.example:443");
  CHECK(last["listener.security.protocol.map"] == "PLAINTEXT:PLAINTEXT,EXTERNAL:PLAINTEXT");
  CHECK(server_settings(spec, spec.hosts[0], Role::kBroker)["advertised.listeners"].ends_with(",EXTERNAL://a:9094"));
  for (const ConnectionFacts& connection : required_connections(spec)) CHECK(connection.port != 9094);
}

TEST_CASE("a host cannot be a model for another if it binds one of its addresses") {
  const auto key_of = [](const std::string& line) {
    return key_with_own_address(parsed_spec(three_hosts("", line)).hosts[2]).value_or("");
  };
  CHECK(key_of("kafka.listeners = 'SSL://:9093, SASL_SSL://10.0.0.3:9094'") == "listeners");
  CHECK(key_of("kafka.listeners = 'SSL://:9093,SASL_SSL://0.0.0.0:9094'") == "");
  CHECK(key_of("kafka.advertised.listeners = 'SSL://public.example:443'") == "advertised.listeners");
  CHECK(key_of("zookeeper.admin.serverAddress = '10.0.0.3'") == "admin.serverAddress");
  CHECK(key_of("zookeeper.admin.serverAddress = '127.0.0.1'") == "");
  CHECK(key_of("zookeeper.clientPortAddress = '127.0.0.1'") == "clientPortAddress");
}

TEST_CASE("an extra listener of a secure cluster has its protection and is in the certificate") {
  CHECK_CONTAINS_TEXT(finding_lines(check_spec(with_external("SSL", "secure = true"))), "requires SASL_SSL");
  const ClusterSpec spec = with_external("SASL_SSL", "secure = true");
  CHECK(finding_lines(check_spec(spec)) == "");
  Settings settings = server_settings(spec, spec.hosts[2], Role::kBroker);
  CHECK(settings["listener.security.protocol.map"] == "CLIENT:SASL_SSL,INTERNAL:SSL,EXTERNAL:SASL_SSL");
  CHECK(settings["listener.name.external.scram-sha-512.sasl.jaas.config"].contains("kzReservedUser"));
  CHECK(certificate_names(spec.hosts[2]).back() == "public.example");
}

TEST_CASE("an extra listener cannot redefine those of kz deploy") {
  const std::pair<const char*, const char*> cases[] = {
      {"kafka.listeners = 'PLAINTEXT://:1'", "problem c: the listener name PLAINTEXT belongs to kz deploy"},
      {"kafka.listeners = 'A://:1'", "No security protocol defined for listener A"},
      {"kafka.listeners = 'SSL://:0'", "needs a port"},
      {"kafka.listeners = 'SSL://:2181'", "is also the"},
      {"kafka.advertised.listeners = 'PLAINTEXT://x:1'", "has PLAINTEXT, which is not in listeners"},
      {"kafka.listener.security.protocol.map = 'CLIENT:PLAINTEXT'", "has CLIENT, which is not in listeners"},
  };
  for (const auto& each : cases) {
    CHECK_CONTAINS_TEXT(finding_lines(check_spec(parsed_spec(three_hosts("", each.first)))), each.second);
  }
}

}  // namespace
}  // namespace kz::deploy::fixtures
