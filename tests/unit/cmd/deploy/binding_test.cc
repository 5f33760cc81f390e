#include "cmd/deploy/planning/binding.h"

#include "cmd/deploy/planning/render.h"
#include "tests/unit/cmd/deploy/planning_fixtures.h"

namespace kz::deploy {
namespace {

struct BindingCase {
  explicit BindingCase(const std::string& text)
      : spec(fixtures::parsed_spec(text)), facts(fixtures::bare_hosts(spec)) {}

  Settings settings(Role role) const { return release_settings(wanted_releases(spec, facts).at({"c", role})); }
  std::string listeners() const { return settings(Role::kBroker)["listeners"]; }
  Plan plan() const { return plan_changes(spec, facts, wanted_releases(spec, facts), false); }
  std::string findings() const { return fixtures::finding_lines(plan().findings); }

  // Installs and starts the servers that `text` describes.
  void install(const std::string& text) {
    for (const auto& [name, release] : wanted_releases(fixtures::parsed_spec(text), facts)) {
      HostFacts& host = facts.hosts.at(name.host);
      ServerFacts& server = name.role == Role::kBroker ? host.broker : host.zookeeper;
      server.current = server.started = release;
    }
  }

  ClusterSpec spec;
  ClusterFacts facts;
};

TEST_CASE("a new cluster binds the address of each host on all ports") {
  const BindingCase cluster(fixtures::three_hosts(
      "[zookeeper]\nadmin.serverPort = 8080\nsecureClientPort = 2281\nmetricsProvider.className = 'P'"));
  CHECK(cluster.listeners() == "PLAINTEXT://c:9092");
  Settings zookeeper = cluster.settings(Role::kZooKeeper);
  CHECK(!zookeeper.contains("quorumListenOnAllIPs"));
  for (const char* key :
       {"clientPortAddress", "secureClientPortAddress", "admin.serverAddress", "metricsProvider.httpHost"}) {
    CHECK(zookeeper[key] == "c");
  }
  CHECK(cluster.findings() == "");

  const BindingCase secure(fixtures::three_hosts("secure = true"));
  CHECK(secure.listeners() == "CLIENT://c:9092,INTERNAL://c:9093");
  CHECK(secure.settings(Role::kZooKeeper)["secureClientPortAddress"] == "c");
}

TEST_CASE("the plan says why a new host binds all interfaces") {
  BindingCase cluster(fixtures::three_hosts());
  HostFacts& c = cluster.facts.hosts["c"];
  std::string why;
  SUBCASE("Debian's /etc/hosts") {
    c.resolved["c"] = {"127.0.1.1"};
    why = "c resolves to 127.0.1.1 on the host";
  }
  SUBCASE("NAT") {
    c.local_addresses = {"192.168.0.3"};
    why = "c resolves to 10.0.0.3 on the host";
  }
  SUBCASE("the name of several interfaces") {
    c.local_addresses = c.resolved["c"] = {"10.0.0.3", "172.17.0.1"};
    why = "c resolves to 10.0.0.3 and 172.17.0.1 on the host";
  }
  SUBCASE("another interface for the other hosts") {
    cluster.facts.hosts["a"].resolved["c"] = {"10.1.0.3"};
    why = "c resolves differently on other hosts";
  }
  CHECK(cluster.listeners() == "PLAINTEXT://:9092");
  CHECK(cluster.settings(Role::kZooKeeper)["quorumListenOnAllIPs"] == "true");
  CHECK(cluster.findings() == "note c: its servers bind all interfaces, because " + why +
                                  "; to bind only one, set address to its IP address\n");
}

TEST_CASE("a cluster that binds all interfaces keeps doing so, also on a new host") {
  BindingCase cluster(fixtures::three_hosts());
  cluster.install(fixtures::three_hosts("[defaults]\nall-interfaces = true"));
  CHECK(cluster.plan().changes.empty());

  cluster.facts.hosts["c"].broker.current = cluster.facts.hosts["c"].broker.started = std::nullopt;
  CHECK(cluster.listeners() == "PLAINTEXT://:9092");
  CHECK_CONTAINS_TEXT(cluster.findings(), "note c: its servers bind all interfaces, like those that are installed");

  cluster.spec = fixtures::parsed_spec(fixtures::three_hosts("[defaults]\nall-interfaces = false"));
  CHECK(cluster.settings(Role::kZooKeeper)["clientPortAddress"] == "c");
}

TEST_CASE("a change of /etc/hosts does not open an installed server") {
  BindingCase cluster(fixtures::three_hosts("[kafka]\nnum.partitions = 2"));
  cluster.install(fixtures::three_hosts());
  cluster.facts.hosts["c"].resolved["c"] = {"127.0.1.1"};
  CHECK(cluster.listeners() == "PLAINTEXT://c:9092");
  CHECK_CONTAINS_TEXT(cluster.findings(), "problem c: its servers cannot bind only its address, because c resolves");
}

}  // namespace
}  // namespace kz::deploy
