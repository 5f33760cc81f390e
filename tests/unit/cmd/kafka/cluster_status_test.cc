// The problems that kz status detects, and the output of kz config explain.
#include <doctest/doctest.h>

#include "cmd/kafka/configs/config_explain.h"
#include "cmd/kafka/configs/config_meanings.h"
#include "cmd/kafka_client/client_keys.h"
#include "core/admin/diagnosis.h"
#include "core/zk/config/config.h"

namespace kz::cmd {
namespace {

using admin::ClusterStatus;
using admin::find_problems;

client::PartitionInfo partition_of(BrokerId leader, std::vector<BrokerId> replicas, std::vector<BrokerId> isr) {
  client::PartitionInfo p;
  p.leader = leader;
  p.replicas = std::move(replicas);
  p.isr = std::move(isr);
  return p;
}

ClusterStatus two_brokers() {
  ClusterStatus s;
  s.controller = 1;
  for (const BrokerId id : {1, 2}) s.brokers[id].id = id;
  s.topics["t"].partitions[0] = partition_of(1, {1, 2}, {1, 2});
  return s;
}

TEST_CASE("a healthy cluster has no problems") { CHECK(find_problems(two_brokers()).empty()); }

TEST_CASE("a cluster with a nearly full disk is healthy, and gets a warning") {
  ClusterStatus s = two_brokers();
  s.log_dirs = {{1, "/a", false, 89}, {1, "/b", false, 90}, {2, "/c", false, 99}};
  CHECK(find_problems(s).empty());
  const Findings warnings = admin::find_warnings(s);
  REQUIRE(warnings.size() == 2);
  CHECK(warnings[0].message() == "the disk of log directory /b on broker 1 is 90% full");
  CHECK(warnings[1].message() == "the disk of log directory /c on broker 2 is 99% full");
}

TEST_CASE("each problem comes with advice") {
  ClusterStatus s = two_brokers();
  s.brokers.erase(2);
  s.topics["t"].partitions[0] = partition_of(1, {1, 2}, {1});
  s.topics["t"].partitions[1] = partition_of(-1, {2}, {2});
  s.topics["u"].partitions[0] = partition_of(1, {1, 2}, {1});
  s.min_isr = {{"t", 1}, {"u", 2}};
  s.log_dirs = {{1, "/data", false, 100}, {1, "/more", true, std::nullopt}, {1, "/fine", false, 20}};
  s.zookeeper = {{"z1:2181", "leader"}, {"z2:2181", ""}};
  std::vector<std::string> what;
  for (const Finding& p : find_problems(s)) what.push_back(p.message());
  CHECK(what == std::vector<std::string>{
                    "ZooKeeper at z2:2181 does not respond", "broker 2 is down",
                    "the disk of log directory /data on broker 1 is 100% full",
                    "log directory /more on broker 1 is offline", "1 partition is offline (no leader): t-1",
                    "1 partition is under min ISR (min.insync.replicas): u-0; writes with acks=all are rejected, "
                    "and consumers do not see other new records",
                    "1 partition is under-replicated: t-0"});
  CHECK(find_problems(s)[4].remedy().starts_with("start broker 2; no replica is available"));
  s.topics["t"].partitions[1] = partition_of(-1, {1, 2, 3}, {2});
  CHECK(find_problems(s)[4].remedy().starts_with("start broker 2, or accept data loss"));  // 3 was not in sync
  s.topics["t"].partitions[1] = partition_of(-1, {1, 2, 3}, {2, 3});
  CHECK(find_problems(s)[4].remedy().starts_with("start brokers 2, 3, or"));
}

TEST_CASE("an unclean election is suggested only if no ISR member is about to be elected") {
  ClusterStatus s = two_brokers();
  s.brokers.erase(2);
  s.topics["t"].partitions[0] = partition_of(-1, {1, 2}, {1, 2});
  s.offline_partitions = {admin::offline_partition({"t", 0}, s.topics["t"].partitions[0], s.brokers)};
  CHECK(
      find_problems(s).back().remedy().starts_with("the controller has not elected"));  // it has postponed the failover

  s.offline_partitions[0][1].waits_indefinitely = true;
  CHECK(find_problems(s).back().remedy().starts_with("start broker 2, or accept data loss"));
}

TEST_CASE("a follower with a failed log directory is not blamed on the network") {
  ClusterStatus s = two_brokers();
  s.topics["t"].partitions[0] = partition_of(1, {1, 2}, {1});
  CHECK(find_problems(s)[0].message().starts_with("broker 2 is running, but is not in sync"));

  s.log_dirs = {{2, "/data", true, std::nullopt}};
  for (const Finding& problem : find_problems(s)) CHECK(!problem.remedy().contains("connection"));
}

TEST_CASE("only adding replicas may be out of sync during a reassignment") {
  ClusterStatus s = two_brokers();
  s.brokers[3].id = 3;
  s.reassigning[{"t", 0}].adding = {3};
  s.topics["t"].partitions[0] = partition_of(1, {1, 2, 3}, {1, 2});
  CHECK(find_problems(s).empty());
  s.topics["t"].partitions[0] = partition_of(1, {1, 2, 3}, {1});
  CHECK(find_problems(s).size() == 1);
}

TEST_CASE("min.insync.replicas above the replication factor is reported separately") {
  ClusterStatus s = two_brokers();
  s.min_isr["t"] = 2;
  CHECK(find_problems(s).empty());
  s.min_isr["t"] = 3;
  REQUIRE(find_problems(s).size() == 1);
  CHECK(find_problems(s)[0].message() ==
        "1 partition is assigned fewer replicas than min.insync.replicas: t-0; writes with acks=all get fewer "
        "copies than that, or are rejected if inter.broker.protocol.version is below 3.7");
  CHECK(find_problems(s)[0].remedy().starts_with("lower the setting with `kz configs set t min.insync.replicas="));

  // Adding replicas first would stop those writes until the new replicas have caught up.
  ClusterStatus one_replica = two_brokers();
  one_replica.min_isr["t"] = 2;
  one_replica.topics["t"].partitions[0] = partition_of(1, {1}, {1});
  CHECK(find_problems(one_replica).at(0).remedy().starts_with("lower the setting"));
  CHECK(find_problems(one_replica).at(0).remedy().contains("then add replicas"));

  // Without one of its replicas, the partition rejects these writes with every protocol version.
  s.topics["t"].partitions[0] = partition_of(1, {1, 2}, {1});
  CHECK(find_problems(s).back().message().starts_with("1 partition is under min ISR"));
}

TEST_CASE("missing permissions and controller errors are reported as problems") {
  ClusterStatus s = two_brokers();
  s.missing_permissions = {.cluster = true, .topics = false, .groups = true};
  REQUIRE(find_problems(s).size() == 1);
  CHECK(find_problems(s)[0].message().starts_with("this user lacks the Describe permission on the cluster, groups"));
  CHECK(find_problems(s)[0].remedy().find("--operation Describe --cluster --group '*'`") != std::string::npos);
  s.missing_permissions = {};
  s.controller_error = "ZooKeeper holds nothing. Put its dataDir back";
  REQUIRE(find_problems(s).size() == 1);
  CHECK(find_problems(s)[0].message() == s.controller_error);
  CHECK(find_problems(s)[0].remedy() == "see the log of broker " + std::to_string(s.controller) + " for details");
}

TEST_CASE("a key is explained for each component that has it") {
  const auto found = explain_config_key("compression.type");
  REQUIRE(found.size() == 3);
  CHECK(found[0].of == "broker");
  CHECK(found[1].of == "topic");
  CHECK(found[2].of == "client");
  CHECK(explain_config_key("listener.name.internal.ssl.keystore.location").size() == 1);
  CHECK(explain_config_key("server.3")[0].of == "zookeeper");
  CHECK(explain_config_key("no.such.key").empty());
}

TEST_CASE("only existing zoo.cfg TLS keys are explained") {
  const auto found = explain_config_key("ssl.quorum.keyStore.location");
  REQUIRE(found.size() == 1);
  CHECK(found[0].meaning == "Quorum TLS: File with the private key and its certificate chain.");
  CHECK(explain_config_key("ssl.clientAuth")[0].default_value == "need");
  CHECK(explain_config_key("ssl.no.such").empty());
  for (const auto& place : explain_config_key("ssl.keystore.location")) CHECK(place.of != "zookeeper");  // Kafka's
}

TEST_CASE("the explanation says where a key is set and whether it has an effect") {
  CHECK(explain_config_key("jute.maxbuffer")[0].set_in.starts_with("-Djute.maxbuffer in SERVER_JVMFLAGS"));
  CHECK(explain_config_key("snapCount")[0].set_in == "zoo.cfg, or -Dzookeeper.snapCount in SERVER_JVMFLAGS");
  CHECK(explain_config_key("snapCount")[0].note.empty());
  CHECK(explain_config_key("watchManagerName")[0].note.starts_with("in kz, this key is ignored"));
}

TEST_CASE("the explanation of a security key states the limits of its protection") {
  CHECK(explain_config_key("zookeeper.set.acl")[0].meaning.contains("Anyone can still read"));
  CHECK(explain_config_key("ssl.client.auth")[0].meaning.contains("listener.name.NAME.ssl.client.auth"));
  CHECK(explain_config_key("zookeeper.ssl.crl.enable")[0].meaning.contains("does not start"));
  CHECK(explain_config_key("sasl.login.class").back().note.contains("reject"));
  CHECK(explain_config_key("quorum.auth.enableSasl")[0].meaning.contains("can still join"));
  CHECK(explain_config_key("sslQuorum")[0].set_in == "zoo.cfg");
}

TEST_CASE("a partial or misspelled key gets suggestions") {
  CHECK(similar_config_keys("log.retention.hour") == "did you mean log.retention.hours?");
  CHECK(similar_config_keys("RETENTION.MS") == "did you mean retention.ms?");
  CHECK(similar_config_keys("log.retnetion.hours") == "did you mean log.retention.hours?");
  CHECK(similar_config_keys("purge").find("autopurge.purgeInterval") != std::string::npos);
  CHECK(similar_config_keys("xyzzy-plugh").empty());
  CHECK(similar_config_keys("log").find(" more") != std::string::npos);
}

TEST_CASE("every key has a description") {
  for (const ClientKey& key : client_keys()) {
    CAPTURE(key.key.name);
    CHECK(!explain_config_key(std::string(key.key.name)).back().meaning.empty());
  }
}

}  // namespace
}  // namespace kz::cmd
