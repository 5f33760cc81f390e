// Preflight finds each fault with one finding, and none in healthy clusters.
#include <doctest/doctest.h>

#include <algorithm>

#include "cmd/deploy/planning/initial_spec.h"
#include "cmd/deploy/planning/preflight.h"
#include "core/text/host_port.h"
#include "tests/unit/cmd/deploy/planning_fixtures.h"

namespace kz::deploy::fixtures {
namespace {

void check_only_finding(const Findings& findings, const std::string& expected) {
  CHECK_MESSAGE(findings.size() == (expected.empty() ? 0 : 1), finding_lines(findings));
  CHECK_CONTAINS_TEXT(finding_lines(findings), expected);
}

void start_servers(const ClusterSpec& spec, ClusterFacts& facts) {
  const Targets targets = wanted_releases(spec, facts);
  for (const auto& [name, release] : targets) {
    ServerFacts& server = name.role == Role::kBroker ? facts.hosts[name.host].broker : facts.hosts[name.host].zookeeper;
    server.current = server.started = release;
    server.pid = 77;
    for (PortFacts& port : server.ports) port = {port.port, true, 77, "kz"};
    for (DataDirFacts& dir : server.dirs) {
      dir.exists = dir.has_data = true;
      dir.stored_id = server_id(*host_named(spec, name.host), name.role);
      if (name.role == Role::kBroker) dir.stored_cluster_id = "the-id";
    }
  }
  facts.kafka = KafkaState{.cluster_id = "the-id"};
}

TEST_CASE("the spec is checked as a whole") {
  struct Case {
    const char *tables, *host, *expected;
  };
  const Case cases[] = {
      {"", "", ""},
      {"", "[hosts.d]\nbroker-id = 2", "problem d: broker-id 2 is also the id of b"},
      {"", "[hosts.d]\nbroker-id = 4\naddress = 'a'", "problem d: port 9092 is also the port of a"},
      {"", "port = 2181", "problem c: port 2181 is also the zookeeper-port of c"},
      {"", "zookeeper.admin.serverPort = 9092", "is also the admin.serverPort of c"},
      {"", "zookeeper-dir = '/var/lib/kafka/zk'", "problem c: log-dirs /var/lib/kafka overlaps zookeeper-dir"},
      {"", "log-dirs = '/opt/kz/prod/data'", "overlaps install-dir"},
      {"", "observer = true", "note cluster.toml: 2 ZooKeeper servers tolerate no more failures than 1"},
      {"[defaults]\nobserver = true", "", "problem cluster.toml: the cluster has no voting ZooKeeper server"},
      {"", "rack = 'x'", "problem a, b: other brokers have a rack"},
      {"[kafka]\ndefault.replication.factor = 4", "",
       "problem a, b, c: default.replication.factor is 4, but the cluster has only 3"},
      {"[kafka]\noffsets.topic.replication.factor = 4", "", "consumer groups cannot work"},
      {"[kafka]\nmin.insync.replicas = 2", "",
       "warning a, b, c: min.insync.replicas is 2 and default.replication.factor is 1"},
      {"[kafka]\nmin.insync.replicas = 2\ninter.broker.protocol.version = '3.6'", "",
       "problem a, b, c: min.insync.replicas is 2 and default.replication.factor is 1"},
      {"[kafka]\nmin.insync.replicas = 3\ndefault.replication.factor = 3", "",
       "warning a, b, c: min.insync.replicas is 3"},
      {"", "kafka.replica.fetch.wait.max.ms = 99999", "problem c: the broker rejects its configuration"},
      {"", "kafka.authorizer.class.name = 'my.Authorizer'", "Java classes cannot be loaded"},
      {"[kafka]\nbackground.threads = 3", "", "warning a, b, c: No effect"},
      {"[kafka]\nssl.key.password = '${file:/a:b}'", "", ""},
      {"[zookeeper]\nminSessionTimeout = 999999", "",
       "problem a, b, c: ZooKeeper rejects its configuration: minSessionTimeout"},
      {"[zookeeper]\nnio.numWorkerThreads = 2", "", "warning a, b, c: nio.numWorkerThreads: ignored"},
  };
  for (const Case& c : cases) check_only_finding(check_spec(parsed_spec(three_hosts(c.tables, c.host))), c.expected);
}

TEST_CASE("each server connects to the ports that it needs") {
  std::string text;
  for (const ConnectionFacts& c : required_connections(parsed_spec(
           "name = 'x'\n[hosts]\na.zookeeper-id = 1\nb.zookeeper-id = 2\nc.broker-id = 1\nc.address = 'c.example'"))) {
    text += c.from + ">" + host_port_text(c.address, c.port) + " ";
  }
  CHECK(text == "a>b:2888 a>b:3888 b>a:2888 b>a:3888 c>a:2181 c>b:2181 c>c.example:9092 ");
}

TEST_CASE("a broker connects to ZooKeeper's clientPortAddress, unless that is loopback") {
  const auto probed = [](const std::string& bound) {
    const ClusterSpec spec = parsed_spec(
        "name = 'x'\n[hosts]\nc.broker-id = 1\na.zookeeper-id = 1\na.zookeeper.clientPortAddress = '" + bound + "'");
    for (const ConnectionFacts& connection : required_connections(spec)) {
      if (connection.port == 2181) return connection.address;
    }
    return std::string("none");
  };
  CHECK(probed("a") == "a");
  CHECK(probed("0.0.0.0") == "a");
  CHECK(probed("10.0.0.7") == "10.0.0.7");
  CHECK(probed("127.0.0.1") == "none");
}

TEST_CASE("a broker with TLS connects only to ZooKeeper's secureClientPort, and no broker to an observer") {
  std::string text;
  for (const ConnectionFacts& c : required_connections(parsed_spec(R"(name = 'x'
      [hosts]
      a.zookeeper-id = 1
      a.zookeeper.clientPortAddress = '10.0.0.7'
      a.zookeeper.secureClientPort = 2281
      b.zookeeper-id = 2
      b.observer = true
      c.broker-id = 1
      c.kafka.zookeeper.ssl.client.enable = true)"))) {
    if (c.from == "c") text += host_port_text(c.address, c.port) + " ";
  }
  CHECK(text == "a:2281 c:9092 ");
}

TEST_CASE("replaced hosts must not be a ZooKeeper quorum of their own") {
  ClusterSpec spec = parsed_spec(three_hosts("cluster-id = 'the-id'"));
  const ClusterFacts bare = bare_hosts(spec);
  ClusterFacts facts = bare;
  start_servers(spec, facts);
  facts.hosts["b"] = bare.hosts.at("b");
  check_only_finding(check_hosts(spec, facts), "");
  facts.hosts["c"] = bare.hosts.at("c");
  check_only_finding(check_hosts(spec, facts), "problem ZooKeeper: b, c have no data and are a quorum");
  spec.cluster_id.clear();  // an interrupted first installation
  check_only_finding(check_hosts(spec, facts), "");
}

TEST_CASE("bare hosts are checked") {
  struct Case {
    const char* host;  // keys of host c
    void (*change)(ClusterFacts&, HostFacts& c);
    const char* expected;
  };
  using Facts = ClusterFacts;
  const Case cases[] = {
      {"", [](Facts&, HostFacts&) {}, ""},
      {"", [](Facts&, HostFacts& c) { c.resolved["c"] = {"127.0.1.1"}; }, ""},
      {"zookeeper.quorumListenOnAllIPs = \"False\"", [](Facts&, HostFacts& c) { c.resolved["c"] = {"127.0.1.1"}; },
       "problem c: c resolves to a loopback address on the host itself"},
      {"", [](Facts&, HostFacts& c) { c.local_addresses = {"192.168.0.3"}; }, ""},  // NAT
      {"", [](Facts&, HostFacts& c) { c.resolved["a"] = {"127.0.0.1"}; },
       "problem a: its address a is a loopback address on c"},
      {"", [](Facts&, HostFacts& c) { c.resolved["a"] = {"10.0.0.2"}; },
       "problem a: its address a is 10.0.0.2 on c, which belongs to b"},
      {"", [](Facts&, HostFacts& c) { c.resolved["a"] = {"10.9.9.9"}; },
       "warning a: its address a does not resolve alike"},
      {"",
       [](Facts& f, HostFacts& c) {
         c.resolved["a"] = {};
         f.connections = {{"c", "a", "a", 9092, "unknown host"}};
       },
       "problem a: its address a does not resolve on c"},
      {"",
       [](Facts& f, HostFacts&) {
         f.connections = {
             {"a", "c", "c", 3888, "timed out"}, {"b", "c", "c", 3888, "timed out"}, {"a", "c", "c", 2888, ""}};
       },
       "problem c: a, b cannot connect to c:3888: timed out; if c is the address of c, open the port in the firewalls"},
      {"",
       [](Facts& f, HostFacts&) {
         f.listen_failures["c"] = {{3888, true, "a connection has it"}};
         f.connections = {{"a", "c", "c", 3888, "refused"}};
       },
       "problem c: cannot listen on port 3888: a connection has it; try again"},
      {"", [](Facts& f, HostFacts&) { f.listen_failures["c"] = {{80, false, "permission denied"}}; },
       "warning c: cannot listen on port 80: permission denied; set another port"},
      {"",
       [](Facts& f, HostFacts& c) {
         c.broker.ports[0] = {9092, true, 5, "nc"};  // on the loopback address
         f.connections = {{"a", "c", "c", 9092, "refused"}};
       },
       "problem c broker: port 9092 is in use by nc (pid 5)"},
      {"", [](Facts&, HostFacts& c) { c.machine_id = "machine-a"; }, "warning c: it has the same machine id as a"},
      {"", [](Facts&, HostFacts& c) { c.clock_offset_ms = 900; }, ""},
      {"", [](Facts&, HostFacts& c) { c.clock_offset_ms = 2500; }, "warning c: its clock is 2.5 s ahead"},
      {"", [](Facts&, HostFacts& c) { c.clock_offset_ms = -31000; }, "31.0 s ahead of the clock of c"},
      {"", [](Facts&, HostFacts& c) { c.broker.ports[0] = {9092, true, 5, "java"}; },
       "problem c broker: port 9092 is in use by java (pid 5)"},
      {"", [](Facts&, HostFacts& c) { c.broker.dirs[0].writable = false; },
       "problem c broker: /var/lib/kafka is not writable by kafka"},
      {"log-dirs = '/tmp/k'", [](Facts&, HostFacts&) {}, "problem c broker: /tmp/k is a temporary directory"},
      {"", [](Facts&, HostFacts& c) { c.broker.dirs[0].file_system = "tmpfs"; },
       "problem c broker: /var/lib/kafka is on tmpfs"},
      {"", [](Facts&, HostFacts& c) { c.broker.dirs[0].file_system = "nfs"; },
       "warning c broker: /var/lib/kafka is on NFS"},
      {"", [](Facts&, HostFacts& c) { c.broker.dirs[0].free_bytes = 0; },
       "problem c broker: /var/lib/kafka has only 0 MiB"},
      {"", [](Facts&, HostFacts& c) { c.zookeeper.dirs[0].fsync_ms = 300; }, "needs 300 ms for an fsync"},
      {"", [](Facts&, HostFacts& c) { c.zookeeper.dirs[0].unchecked["the time of an fsync"] = "I/O error"; },
       "problem c zookeeper: could not check the time of an fsync for /var/lib/zookeeper: I/O error"},
      {"", [](Facts&, HostFacts& c) { c.local_addresses = {}; }, "problem c: could not check which addresses belong"},
      {"", [](Facts&, HostFacts& c) { c.zookeeper.dirs[0].stored_id = 1; },
       "has the id 1 in myid, but zookeeper-id is 3"},
      {"", [](Facts&, HostFacts& c) { c.zookeeper.dirs[0].has_data = true; },
       "warning c zookeeper: /var/lib/zookeeper has ZooKeeper data"},
      {"", [](Facts&, HostFacts& c) { c.broker.dirs[0].stored_cluster_id = "old"; },
       "problem c broker: /var/lib/kafka has data of cluster old, but no ZooKeeper server has any data"},
      {"", [](Facts&, HostFacts& c) { c.install_free_bytes = 0; }, "problem c: the disk of /opt/kz/prod has 0 MiB"},
      {"", [](Facts&, HostFacts& c) { c.install_dir_writable = false; },
       "problem c: root cannot write to /opt/kz/prod"},
      {"", [](Facts&, HostFacts& c) { c.systemd = false; }, "warning c: the servers will not restart"},
      {"service = 'systemd'", [](Facts&, HostFacts& c) { c.systemd = false; }, "problem c: service is \"systemd\""},
      {"service = 'none'", [](Facts&, HostFacts& c) { c.root = false; }, "cannot run the servers as kafka"},
      {"service = 'none'", [](Facts&, HostFacts& c) { c.open_files_max = 4096; },
       "warning c: the broker can open only 4096"},
  };
  for (const Case& c : cases) {
    const ClusterSpec spec = parsed_spec(three_hosts("", c.host));
    ClusterFacts facts = bare_hosts(spec);
    c.change(facts, facts.hosts.at("c"));
    check_only_finding(check_hosts(spec, facts), c.expected);
  }
}

TEST_CASE("two names for one machine are found by their facts") {
  const ClusterSpec spec = parsed_spec(three_hosts());
  ClusterFacts facts = bare_hosts(spec);
  facts.hosts["c"].machine_id = facts.hosts["a"].machine_id;
  facts.hosts["c"].local_addresses = facts.hosts["a"].local_addresses;
  CHECK_CONTAINS_TEXT(finding_lines(check_hosts(spec, facts)), "problem c: port 9092 is also the port of a");
  facts.hosts["c"].machine_id = facts.hosts["a"].machine_id = "";
  CHECK_CONTAINS_TEXT(finding_lines(check_hosts(spec, facts)), "problem c: port 9092 is also the port of a");
}

TEST_CASE("a running cluster has no findings, but a host that joins with old data has") {
  const ClusterSpec spec = parsed_spec(three_hosts("cluster-id = 'the-id'"));
  ClusterFacts facts = bare_hosts(spec);
  check_only_finding(check_hosts(spec, facts), "but no ZooKeeper server has any data");
  start_servers(spec, facts);
  facts.hosts["a"].broker.ports[0].pid = 0;
  check_only_finding(check_hosts(spec, facts), "");
  facts.hosts["a"].broker.dirs[0].free_bytes = 0;
  check_only_finding(check_hosts(spec, facts), "warning a broker");
  facts.hosts["a"].broker.dirs[0].free_bytes = int64_t{1} << 40;

  const ClusterSpec larger = parsed_spec(three_hosts("", "[hosts.d]\nzookeeper-id = 4\nbroker-id = 4"));
  HostFacts& joining = facts.hosts["d"] = bare_hosts(larger).hosts["d"];
  joining.zookeeper.dirs[0].has_data = true;
  check_only_finding(check_hosts(larger, facts), "problem d zookeeper: /var/lib/zookeeper has old ZooKeeper data");
  joining.zookeeper.dirs[0].has_data = false;
  joining.broker.dirs[0].stored_cluster_id = "old";
  check_only_finding(check_hosts(larger, facts), "has data of cluster old, but this cluster is the-id");
}

TEST_CASE("a pseudo cluster needs no root, and /tmp is only a warning") {
  for (const std::string dir : {"/home/ana/demo", "/tmp/demo"}) {
    const ClusterSpec spec = initial_spec({.hosts = {"localhost", "localhost", "localhost"}, .local_dir = dir}).value();
    ClusterFacts facts = bare_hosts(spec);
    for (auto& [name, host] : facts.hosts) {
      host.machine_id = "laptop";
      host.root = false;
      host.open_files_max = 4096;
    }
    facts.hosts["node2"].clock_offset_ms = 5000;  // a slow response
    const Findings findings = check_hosts(spec, facts);
    CHECK(findings.size() == (dir == "/tmp/demo" ? 6 : 0));
    CHECK(std::ranges::count(findings, Level::kProblem, &Finding::level) == 0);
  }
}

}  // namespace
}  // namespace kz::deploy::fixtures
