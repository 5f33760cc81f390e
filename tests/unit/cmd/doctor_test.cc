// The checks of kz doctor that derive findings from collected facts, without I/O.
#include <doctest/doctest.h>

#include "cmd/checks/cluster_checks.h"
#include "cmd/checks/known_errors.h"
#include "cmd/doctor/broker_file.h"
#include "cmd/doctor/zoo_file.h"

namespace kz::cmd {
namespace {

AddressFacts gone(const char* host, uint16_t port, Errc why) { return {{host, port}, PeerService::kNone, why}; }
AddressFacts there(const char* host, uint16_t port, PeerService response) {
  return {{host, port}, response, Errc::kInternal};
}

std::string problems(const Findings& findings) {
  std::string out;
  for (const Finding& f : findings) {
    if (f.level == Level::kProblem) out += f.where + ": " + f.message() + "\n";
  }
  return out;
}

const Finding* finding_of(const Findings& findings, std::string_view text) {
  for (const Finding& f : findings) {
    if (f.message().find(text) != std::string::npos) return &f;
  }
  return nullptr;
}

TEST_CASE("known log errors map to a cause and a remedy") {
  struct Known {
    const char* line;
    const char* cause;
    const char* remedy;
  };
  const Known known[] = {
      {"[2023-04-10 20:01:57,373] WARN [Producer clientId=console-producer] Bootstrap broker 192.168.30.18:2181 (id: "
       "-1 rack: null) disconnected (org.apache.kafka.clients.NetworkClient)",
       "port 2181 is ZooKeeper's", "9092"},
      {"ERROR org.apache.kafka.common.errors.InvalidReplicationFactorException: Replication factor: 2 larger than "
       "available brokers: 1(kafka.admin.TopicCommand$)",
       "more replicas than", "kz doctor server.properties"},
      {"java.net.NoRouteToHostException: No route to host (Host unreachable)", "did not reach", "firewall"},
      {"Bootstrap broker localhost:9093 (id: -1 rack: null) disconnected", "lost its connection", "kz doctor"},
      {"java.lang.OutOfMemoryError: Java heap space", "heap memory", "security.protocol=SSL"},
      {"WARN [Controller id=2, targetBrokerId=1] Connection to node 1 (kafka-1/10.0.0.1:9092) could not be "
       "established. Broker may not be available.",
       "could not connect to another broker", "kz status"},
      {"WARN Connection to node 1 (kafka-1/10.0.0.1:9092) could not be established. Broker may not be available.",
       "advertised.listeners", "advertised.listeners"},
      {"ERROR Error while creating ephemeral at /brokers/ids/2, node already exists and owner '72' does not match "
       "current session '73'",
       "in use", "another broker.id"},
      {"A broker is already registered on the path /brokers/ids/2.", "in use", "another broker.id"},
      {"Configured broker.id 2 doesn't match stored broker.id 1 in meta.properties.", "was changed", "the stored id"},
      {"Configured brokerId 2 doesn't match stored brokerId 1 in meta.properties.", "was changed", "the stored id"},
      {"kafka.common.InconsistentClusterIdException: The Cluster ID a doesn't match stored clusterId Some(b) in "
       "meta.properties.",
       "different cluster", "both ids"},
      {"java.lang.IllegalArgumentException: requirement failed: Configured end points localhost:9092 in advertised "
       "listeners are already registered by broker 0",
       "the same address", "advertised.listeners"},
      {"kafka.common.InconsistentBrokerMetadataException: BrokerMetadata is not consistent across log.dirs. This could "
       "happen if",
       "different brokers", "log.dirs"},
      {"org.apache.kafka.common.KafkaException: Failed to acquire lock on file .lock in /tmp/kafka-logs. A Kafka "
       "instance in another process or thread is using this directory.",
       "the same log.dirs", "separate log.dirs"},
      {"zookeeper is not a recognized option", "3.0", "--bootstrap-server"},
      {"Number of alive brokers '1' does not meet the required replication factor '3' for the offsets topic", "wait",
       "offsets.topic.replication.factor"},
      {"no route host", "did not reach", "firewall"},
      {"org.apache.kafka.common.network.InvalidReceiveException: Invalid receive (size = 369296128 larger than "
       "104857600)",
       "no Kafka request", "TLS handshake"},
      {"bash: kafka-preferred-replica-election.sh: command not found", "3.0", "kafka-leader-election.sh"},
      {"Error: Could not find or load main class kafka.tools.GetOffsetShell", "class path", "run-class"},
      {"Readiness probe failed: command timed out", "probe", "timeoutSeconds"},
      {"OOMKilled", "memory limit", "15 MB"},
      {"Timed out waiting for a node assignment. Call: listTopics", "no broker responded", "kz doctor"},
      {"org.apache.kafka.common.errors.TimeoutException: Topic t not present in metadata after 60000 ms.", "metadata",
       "kz topics --list"},
      {"WARN Error while fetching metadata with correlation id 1 : {t=LEADER_NOT_AVAILABLE}", "no leader", "kz status"},
      {"Attempting recovery for all logs in /data since no clean shutdown file was found", "cleanly", "probe"},
      {"Health check exceeded timeout (2s)", "probe", "milliseconds"},
      {"    Exit Code:    137", "SIGKILL", "OOMKilled"},
      {"There is insufficient memory for the Java Runtime Environment to continue.", "enough memory",
       "KAFKA_HEAP_OPTS"},
      {"InconsistentClusterIdException", "different cluster", "both ids"},
      {"org.apache.zookeeper.KeeperException$NodeExistsException: KeeperErrorCode = NodeExists", "in use",
       "another broker.id"},
      {"org.apache.kafka.common.errors.GroupCoordinatorNotAvailableException: The coordinator is not available.",
       "coordinator", "offsets.topic.replication.factor"},
      {"org.apache.kafka.common.errors.TimeoutException: Call(callName=listTopics, deadlineMs=1) timed out at 1 after "
       "1 attempt(s)",
       "no broker responded", "kz doctor"},
      {"NOT_ENOUGH_REPLICAS", "min.insync.replicas", "kz status"},
      {"org.apache.kafka.common.errors.UnsupportedVersionException: The cluster does not support the new CONSUMER "
       "group protocol.",
       "every broker is kz", "group.protocol=classic"},
      {"The consumer group protocol is not available: broker 2 is not kz, or does not offer the protocol.",
       "mixed cluster", "until every broker is kz"},
      {"org.apache.kafka.common.errors.UnsupportedVersionException: The cluster does not support the share group "
       "protocol using ShareGroupHeartbeat API version 1 or later.",
       "no share groups", "use a consumer group"},
      {"UnsupportedVersionException: The cluster does not support the STREAMS group protocol or does not support",
       "no streams groups", "group.protocol=classic"},
      {"Cannot upgrade classic group g to consumer group because online upgrade is disabled.", "only an empty group",
       "stop all consumers"},
      {"Exception in thread \"main\" joptsimple.MissingRequiredOptionsException: Missing required option(s) "
       "[bootstrap-server]",
       "required option is missing", "kz help TOOL"},
      {"Cannot truncate t-0: no space left on device", "a disk is full", "df -h"},
      {"Error while fetching metadata with correlation id 2 : {t=INVALID_REPLICATION_FACTOR}", "more replicas than",
       "kz status"},
  };
  for (const Known& k : known) {
    CAPTURE(k.line);
    const Findings found = known_errors_in(k.line, "");
    REQUIRE(found.size() == 1);
    CHECK(found[0].message().find(k.cause) != std::string::npos);
    CHECK(found[0].remedy().find(k.remedy) != std::string::npos);
  }
}

TEST_CASE("each error in a log is reported once, with its first line number") {
  const Findings found = known_errors_in("all well\nNo route to host\nmore\nNo route to host\n", "server.log");
  REQUIRE(found.size() == 1);
  CHECK(found[0].where == "server.log:2 and 1 more line");
  CHECK(known_errors_in("all well\n", "server.log").empty());
  const std::string_view start = "INFO [KafkaServer id=0] started (kafka.server.KafkaServer)\n";
  const std::string past = "No route to host\n" + std::string(start);
  CHECK(known_errors_in(past, "server.log")[0].level == Level::kNote);
  CHECK(known_errors_in(past + "No route to host\n", "server.log")[0].level == Level::kProblem);
}

TEST_CASE("removed records remain a problem after the broker has started") {
  for (const std::string line : {"ERROR Possible data loss: the leader does not have offsets 5 to 9",
                                 "WARN Recovery removes valid batches that follow missing or corrupt data."}) {
    const Findings found = known_errors_in(line + "\nstarted (kafka.server.KafkaServer)\n", "server.log");
    REQUIRE(found.size() == 1);
    CHECK(found[0].level == Level::kProblem);
    CHECK(found[0].remedy().contains("kz set-aside"));
  }
}

TEST_CASE("a mixed cluster is a problem only if a consumer was rejected") {
  const std::string reason =
      "The consumer group protocol is not available: broker 2 is not kz, or does not offer the protocol.";
  CHECK(known_errors_in("[2026-01-01 00:00:00,000] INFO " + reason, "server.log").at(0).level == Level::kNote);
  CHECK(known_errors_in("[2026-01-01 00:00:00,000] WARN Rejected a request. " + reason, "server.log").at(0).level ==
        Level::kProblem);
}

TEST_CASE("a pasted message always gets an explanation") {
  // Protocol errors without a specific entry use Kafka's default message.
  const Findings by_name = explain_message("org.apache.kafka.common.errors.InvalidPartitionsException");
  REQUIRE(by_name.size() == 1);
  CHECK(by_name[0].message() == "Number of partitions is below 1");
  CHECK(explain_message("INVALID_PARTITIONS")[0].message() == by_name[0].message());
  CHECK(explain_message("foo bar")[0].level == Level::kNote);
  CHECK(names_error("OOMKilled"));
  CHECK(names_error("LEADER_NOT_AVAILABLE"));
  CHECK(names_error("kafka.common.InconsistentClusterIdException:"));
  CHECK(!names_error("kafka-1.example.com"));
  CHECK(!names_error("KAFKA1"));
}

TEST_CASE("DNS failures, refused connections and firewalls are distinguished") {
  CHECK(address_findings({{gone("h", 1, Errc::kRefused), true}})[0].remedy().starts_with(
      "if Kafka or ZooKeeper is running,"));
  CHECK(unreachable_finding(gone("h", 9092, Errc::kResolve), "Kafka").remedy().find("/etc/hosts") != std::string::npos);
  CHECK(unreachable_finding(gone("h", 9092, Errc::kRefused), "Kafka").message().find("nothing is listening") !=
        std::string::npos);
  CHECK(unreachable_finding(gone("h", 9092, Errc::kUnreachable), "Kafka").message() == "no route to host");
  CHECK(unreachable_finding(gone("h", 9092, Errc::kTimeout), "Kafka").message() == "connection timed out");
  // The host responds on another port, so a firewall is the cause.
  const Findings firewall =
      address_findings({{there("h", 2181, PeerService::kZooKeeper), true}, {gone("h", 9092, Errc::kTimeout), true}});
  CHECK(problems(firewall) == "h:9092: a firewall blocks port 9092; the host itself is up\n");
  // If the user named no port, one of the two default ports is enough.
  CHECK(problems(address_findings(
                     {{there("h", 2181, PeerService::kZooKeeper), false}, {gone("h", 9092, Errc::kRefused), false}}))
            .empty());
  CHECK(address_findings({{gone("h", 2181, Errc::kResolve), false}, {gone("h", 9092, Errc::kResolve), false}}).size() ==
        1);
}

ClusterFacts one_broker() {
  ClusterFacts facts;
  facts.bootstrap_host = "10.0.0.1";
  facts.status.id = "c";
  facts.status.controller = 0;
  facts.status.brokers[0].id = 0;
  facts.advertised.emplace(0, there("10.0.0.1", 9092, PeerService::kKafka));
  return facts;
}

TEST_CASE("a cluster's addresses and settings") {
  CHECK(problems(cluster_findings(one_broker())).empty());
  ClusterFacts facts = one_broker();
  facts.advertised.at(0) = there("localhost", 9092, PeerService::kKafka);
  CHECK(problems(cluster_findings(facts)).find("a loopback address that remote clients cannot use") !=
        std::string::npos);
  facts.bootstrap_host = "localhost";
  CHECK(problems(cluster_findings(facts)).empty());
  facts.advertised.at(0) = gone("kafka-1", 9092, Errc::kResolve);
  CHECK(problems(cluster_findings(facts)).find("the name kafka-1 does not resolve") != std::string::npos);
  facts = one_broker();
  facts.settings = {{"offsets.topic.replication.factor", "3"}, {"default.replication.factor", "1"}};
  CHECK(problems(cluster_findings(facts)) ==
        "server.properties: offsets.topic.replication.factor=3 with 1 live broker: consumer groups cannot start\n");
  facts.status.topics["__consumer_offsets"];
  CHECK(problems(cluster_findings(facts)).empty());
}

BrokerFileFacts server_properties(const char* more = "") {
  BrokerFileFacts facts;
  facts.file = "server.properties";
  config::ServerProperties given;
  given.add(facts.file, *parse_properties("broker.id=0\nlisteners=PLAINTEXT://10.0.0.1:9092\nlog.dirs=/data\n"
                                          "offsets.topic.replication.factor=1\nzookeeper.connect=z:2181\n" +
                                          std::string(more)));
  auto loaded = config::load_config(given);
  REQUIRE(loaded);
  facts.loaded = std::move(*loaded);
  facts.id = 0;
  facts.log_dirs.push_back({});
  facts.log_dirs[0].path = "/data";
  facts.zookeeper.push_back(there("z", 2181, PeerService::kZooKeeper));
  facts.registry.emplace().cluster.id = "one";
  return facts;
}

zkdata::BrokerNode node_at(BrokerId id, const char* host) {
  zkdata::BrokerNode node;
  node.id = id;
  node.endpoints.push_back({"PLAINTEXT", "PLAINTEXT", host, 9092});
  return node;
}

TEST_CASE("a valid server.properties has no problems") {
  CHECK(problems(broker_file_findings(server_properties())).empty());
}

TEST_CASE("a broker.id that another broker has") {
  BrokerFileFacts facts = server_properties();
  facts.registry->cluster.brokers = {node_at(0, "10.0.0.2")};
  facts.registered_reachable = true;
  CHECK(problems(broker_file_findings(facts)).contains("broker.id=0 is already in use by the broker at 10.0.0.2:9092"));
  facts.stored = {0, "one"};  // a copy of that broker's directory
  CHECK(problems(broker_file_findings(facts)).contains("is already in use"));
  facts.registered_reachable = false;  // its own session from before a crash, even if the address was changed since
  const Findings own = broker_file_findings(facts);
  CHECK(problems(own).empty());
  CHECK(finding_of(own, "still has the session") != nullptr);
  facts.running = facts.registered_reachable = true;
  CHECK(problems(broker_file_findings(facts)).empty());
  CHECK(finding_of(broker_file_findings(facts), "still has the session") == nullptr);
}

TEST_CASE("an address that another broker advertises") {
  BrokerFileFacts facts = server_properties();
  facts.registry->cluster.brokers = {node_at(5, "10.0.0.1")};
  CHECK(problems(broker_file_findings(facts)).contains("already registered by broker 5"));
}

TEST_CASE("the cause of a cluster id mismatch comes before the start-up error") {
  BrokerFileFacts facts = server_properties();
  facts.stored = {0, "two"};
  facts.registry->cluster.id = "";
  facts.start.errors = {"The Cluster ID doesn't match"};
  const Findings wiped = broker_file_findings(facts);
  REQUIRE(wiped.size() == 2);
  CHECK(wiped[0].message().starts_with("ZooKeeper has no data for cluster two"));
  CHECK(wiped[0].remedy().contains("restore ZooKeeper's old dataDir"));
  facts.registry->other_clusters = {{"/kafka", "two", {}}};
  CHECK(broker_file_findings(facts)[0].remedy() == "set zookeeper.connect=z:2181/kafka");
}

TEST_CASE("doctor reports a full disk, an unreachable ZooKeeper and misspelled keys") {
  BrokerFileFacts facts = server_properties("num.partitons=3\n");
  facts.log_dirs[0].used_percent = 100;
  facts.zookeeper[0] = gone("z", 2181, Errc::kUnreachable);
  facts.registry.reset();
  const std::string found = problems(broker_file_findings(facts));
  CHECK(found.starts_with("zookeeper.connect z:2181: no route to host"));
  CHECK(found.contains("100% full"));
  CHECK(found.contains("could not check"));
  CHECK(finding_of(broker_file_findings(facts), "num.partitons")->level == Level::kWarning);
  facts.log_dirs[0].used_percent = 97;
  CHECK(finding_of(broker_file_findings(facts), "97% full")->level == Level::kWarning);
}

TEST_CASE("a check of a cluster that could not run is a problem") {
  ClusterFacts facts = one_broker();
  facts.status.record_skipped_check("min_isr", "not authorized");
  CHECK(problems(cluster_findings(facts)) == "cluster c: could not check min.insync.replicas: not authorized\n");
}

ZooFileFacts three_servers() {
  ZooFileFacts facts;
  facts.file = "zoo.cfg";
  zk::ConfigSource source;
  source.file = facts.file;
  source.text =
      "dataDir=/data\nclientPort=2181\ninitLimit=10\nsyncLimit=5\nserver.1=a:2888:3888\nserver.2=b:2888:3888\n"
      "server.3=c:2888:3888\n";
  auto config = zk::parse_zoo_config(source);
  REQUIRE(config);
  facts.config = std::move(*config);
  facts.id = 1;
  facts.dirs.emplace_back().path = "/data";
  facts.others = {{2, there("b", 3888, PeerService::kUnidentified)}, {3, there("c", 3888, PeerService::kUnidentified)}};
  return facts;
}

TEST_CASE("an ensemble's servers and their firewalls") {
  CHECK(problems(zoo_file_findings(three_servers())).empty());
  ZooFileFacts facts = three_servers();
  facts.others.at(3) = gone("c", 3888, Errc::kUnreachable);
  const Findings one = zoo_file_findings(facts);
  CHECK(problems(one).empty());  // two of three are a quorum
  CHECK(finding_of(one, "no route to host")->level == Level::kWarning);
  facts.others.at(2) = gone("b", 3888, Errc::kUnreachable);
  const std::string two = problems(zoo_file_findings(facts));
  CHECK(two.find("server.2 b:3888: no route to host") != std::string::npos);
  CHECK(two.find("no quorum: 1 of 3") != std::string::npos);
  facts = three_servers();
  facts.own_address_is_local = false;
  CHECK(problems(zoo_file_findings(facts)).find("dataDir/myid contains 1") != std::string::npos);
}

}  // namespace
}  // namespace kz::cmd
