// The translation of KRaft configuration, and the argument of --add-scram.
#include "core/config/kraft_config.h"

#include <doctest/doctest.h>

#include "core/bytes/base64.h"
#include "core/config/environment.h"
#include "core/sasl/scram_user.h"

namespace kz::config {
namespace {

// Translates a minimal single node. Lines in `more` override its five lines.
std::expected<KraftNode, ConfigProblem> translate_node(const std::string& more) {
  ServerProperties properties;
  properties.add("f", *parse_properties("process.roles=broker,controller\nnode.id=1\n"
                                        "listeners=PLAINTEXT://:9092,CONTROLLER://:9093\n"
                                        "controller.listener.names=CONTROLLER\nlog.dirs=/a,/b\n" +
                                        more));
  return translate_kraft_config(properties);
}

TEST_CASE("KRaft configuration becomes a valid broker configuration without the controller listener") {
  const auto node = translate_node(
      "node.id=5000\nprocess.roles=controller, broker\ncontroller.quorum.voters=5000@kafka:9093\n"
      "advertised.listeners=controller://kafka:9093,PLAINTEXT://kafka:9092\n"
      "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT\n"
      "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n");
  REQUIRE(node);
  const auto loaded = load_config(node->broker);
  REQUIRE(loaded);
  CHECK(loaded->warnings.empty());
  CHECK(loaded->config.broker_id == 5000);
  CHECK(loaded->config.listeners == "PLAINTEXT://:9092");
  CHECK(loaded->config.advertised_listeners == "PLAINTEXT://kafka:9092");
  CHECK(loaded->config.listener_security_protocol_map == "PLAINTEXT:PLAINTEXT");
  CHECK(loaded->config.authorizer_class_name == kAclAuthorizer);
  CHECK(node->broker.origin.at("listeners").second == 3);
  CHECK(!translate_node("advertised.listeners=CONTROLLER://h:9093")->broker.values.contains("advertised.listeners"));
}

TEST_CASE("KRaft configuration: the metadata is in metadata.log.dir or the first log directory") {
  CHECK(translate_node("")->metadata_dir == "/a");
  CHECK(translate_node("metadata.log.dir=/b")->dirs == std::vector<std::string>{"/a", "/b"});
  CHECK(translate_node("metadata.log.dir=/m")->metadata_dir == "/m");
  CHECK(translate_node("metadata.log.dir=/m")->dirs == std::vector<std::string>{"/a", "/b", "/m"});
}

TEST_CASE("KRaft configuration: every setting without effect is named") {
  const auto node = translate_node(
      "controller.quorum.fetch.timeout.ms=1\nshare.coordinator.state.topic.min.isr=1\nzookeeper.connect=zk:2181\n"
      "listener.name.controller.ssl.key.password=secret\ncontroller.quota.window.num=5\n");
  CHECK(node->notes ==
        std::vector<std::string>{
            "No effect, kz has no share groups and no streams groups: share.coordinator.state.topic.min.isr",
            "No effect, process.roles is set: zookeeper.connect",
            "No effect, the controller listener is not opened: CONTROLLER://:9093, "
            "listener.name.controller.ssl.key.password",
            "No effect, there is no controller quorum and no metadata log: controller.quorum.fetch.timeout.ms"});
  CHECK(node->broker.values.at("zookeeper.connect") == kEmbeddedZooKeeper);
  CHECK(node->broker.values.at("controller.quota.window.num") == "5");
}

TEST_CASE("KRaft configuration: a bootstrap server is this node only if it matches the controller listener") {
  const std::string key = "controller.quorum.bootstrap.servers=";
  CHECK(!translate_node("")->is_own_quorum);
  CHECK(translate_node(key + "localhost:9093")->is_own_quorum);
  CHECK(translate_node(key + "kafka:9093\nadvertised.listeners=CONTROLLER://kafka:9093")->is_own_quorum);
  CHECK(!translate_node(key + "localhost:19093")->is_own_quorum);
  CHECK(!translate_node(key + "other:9093")->is_own_quorum);
}

TEST_CASE("KRaft configuration for anything but a single combined node is rejected at its line") {
  const std::pair<std::string, std::string> cases[] = {
      {"process.roles=broker", "must have both roles"},
      {"process.roles=controller", "set zookeeper.connect"},
      {"process.roles=broker,leader", "'leader' is not a role"},
      {"node.id=-1", "at least 0"},
      {"node.id=one", "at least 0"},
      {"controller.quorum.voters=1@a:1,2@b:1,3@c:1", "the quorum has 3 controllers"},
      {"controller.quorum.voters=11@a:1", "the voter must be this node"},
      {"controller.quorum.bootstrap.servers=a:1,b:1", "the quorum has 2 controllers"},
      {"controller.listener.names=", "must name one of the listeners"},
      {"controller.listener.names=CONTROLER", "must name one of the listeners"},
      {"listeners=CONTROLLER://:9093", "no listener for clients"},
      {"log.dirs=", "At least one log directory"},
  };
  for (const auto& one : cases) {
    INFO(one.first);
    const auto node = translate_node(one.first);
    REQUIRE(!node);
    CHECK(node.error().to_string().starts_with("f:6: " + one.first + ": "));
    CHECK(node.error().message.contains(one.second));
  }
}

TEST_CASE("KRaft configuration is read from variables") {
  const std::vector<std::string> variables{"KAFKA_PROCESS_ROLES=broker", "KAFKA_CFG_METADATA_LOG_DIR=/m",
                                           "KAFKA_BROKER_SESSION_TIMEOUT_MS=1"};
  CHECK(config_from_environment(variables) ==
        ConfigMap{{"process.roles", "broker"}, {"metadata.log.dir", "/m"}, {"broker.session.timeout.ms", "1"}});
}

TEST_CASE("--add-scram takes a password or a salted password") {
  const auto plain = sasl::parse_scram_user("SCRAM-SHA-512=[name=\"alice\",iterations=8192,password=a=b]", "salt");
  REQUIRE(plain);
  CHECK(plain->name == "alice");
  CHECK(plain->mechanism == sasl::ScramMechanism::kSha512);
  const std::string salted = to_base64(sasl::salted_password(plain->mechanism, "a=b", "salt", 8192));
  const auto presalted = sasl::parse_scram_user(
      "SCRAM-SHA-512=[name=alice,iterations=8192,salt=\"c2FsdA==\",saltedpassword=\"" + salted + "\"]", "unused");
  REQUIRE(presalted);
  CHECK(presalted->credential == plain->credential);
}

TEST_CASE("--add-scram rejects an incomplete argument without showing the password") {
  for (const char* argument :
       {"", "SCRAM-SHA-256=[", "SCRAM-SHA-256=[]", "SCRAM-SHA-1=[name=a,password=hunter2]", "SCRAM-SHA-256=[name=a]",
        "SCRAM-SHA-256=[password=hunter2]", "SCRAM-SHA-256=[name=a,password=x,hunter2]",
        "SCRAM-SHA-256=[name=a,password=hunter2,iterations=1]", "SCRAM-SHA-256=[name=a,saltedpassword=YCE=]",
        "SCRAM-SHA-256=[name=a,password=hunter2,salt=*]"}) {
    const auto user = sasl::parse_scram_user(argument, "salt");
    REQUIRE(!user);
    CHECK(!user.error().text().contains("hunter2"));
  }
}

}  // namespace
}  // namespace kz::config
