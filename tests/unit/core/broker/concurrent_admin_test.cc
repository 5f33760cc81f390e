// Admin requests of different connections that race for the same znodes.
#include "tests/unit/core/broker/member_node.h"

namespace kz::broker::test {
namespace {

TEST_CASE("of two concurrent creations of a topic, the winner's configuration is stored") {
  Node n;
  SUBCASE("a new name") {}
  SUBCASE("a configuration is left over") {
    n.session->create("/config/topics/t", zkdata::encode_config({{"segment.ms", "9"}}), ZkMode::kPersistent,
                      [](const ZkResult&) {});
  }
  std::map<ErrorCode, ConfigMap> outcomes;
  for (const char* retention : {"1000", "2000"}) {
    NewTopic topic;
    topic.name = "t";
    topic.configs = {{"retention.ms", retention}};
    n.member->admin().create_topics(
        {topic}, false, 1000, {}, [&, topic](const auto& results) { outcomes[results[0].error.code] = topic.configs; });
  }
  n.data.reactor.run();
  CHECK(outcomes.contains(ErrorCode::kTopicAlreadyExists));
  CHECK(*zkdata::decode_config(n.zk.data("/config/topics/t")) == outcomes.at(ErrorCode::kNone));
}

TEST_CASE("concurrent changes of different configuration keys are both stored") {
  Node n;
  n.create("t");
  const auto change_both = [&](int8_t type, const std::string& name, const std::string& path, const ConfigMap& keys) {
    for (const auto& [key, value] : keys) {
      ConfigAlteration alteration{type, name, false, {{key, ConfigAlteration::Op::kSet, value}}};
      n.member->admin().configs().alter_configs({alteration}, AlterMode::kApply,
                                                [](const auto& results) { CHECK(results[0].ok()); });
    }
    n.data.reactor.run();
    CHECK(*zkdata::decode_config(n.zk.data(path)) == keys);
  };
  change_both(2, "t", "/config/topics/t", {{"retention.ms", "5"}, {"segment.ms", "6"}});
  change_both(4, "", "/config/brokers/<default>", {{"log.retention.ms", "5"}, {"log.roll.ms", "6"}});
}

TEST_CASE("the configuration of a topic or a broker is not stored without its notification") {
  Node n;
  n.create("t");
  n.session->remove("/config/changes", -1, [](const ZkResult&) {});
  n.data.reactor.run();
  n.zk.writes.clear();
  kafka::IncrementalAlterConfigsRequest request;
  request.resources.push_back({2, "t", {{"retention.ms", 0, "5"}}});
  request.resources.push_back({4, "", {{"log.retention.ms", 0, "5"}}});
  const auto response = n.call<kafka::IncrementalAlterConfigsResponse>(request);
  CHECK(response.responses.at(0).error_code == ErrorCode::kUnknownServerError);
  CHECK(response.responses.at(1).error_code == ErrorCode::kUnknownServerError);
  CHECK(n.zk.writes.empty());
}

TEST_CASE("CreatePartitions succeeds if its write is sent twice, but not if another change has won") {
  Node n;
  n.create("t");
  std::map<int32_t, ErrorCode> outcomes;
  const auto grow = [&](int32_t count) {
    n.member->admin().create_partitions({{"t", count, std::nullopt}}, false, 1000, {},
                                        [&, count](const auto& results) { outcomes[count] = results.at("t").code; });
  };
  n.session->send_twice = zkpath::topic("t");
  grow(2);
  n.data.reactor.run();
  CHECK(outcomes.at(2) == ErrorCode::kNone);
  grow(3);
  grow(4);
  n.data.reactor.run();
  CHECK(outcomes.at(3) == ErrorCode::kNone);
  CHECK(outcomes.at(4) == ErrorCode::kUnknownServerError);
}

TEST_CASE("concurrent changes of one user's quotas and credentials are both stored") {
  Node n;
  const ConfigMap keys = {{"consumer_byte_rate", "5"}, {"producer_byte_rate", "6"}};
  for (const auto& entry : keys) {
    const auto add = [entry](ConfigMap stored) -> std::expected<ConfigMap, ApiError> {
      stored.insert(entry);
      return stored;
    };
    n.member->admin().configs().alter_client_configs({{"users/alice", add}}, AlterMode::kApply,
                                                     [](const auto& results) { CHECK(results[0].ok()); });
  }
  n.data.reactor.run();
  CHECK(*zkdata::decode_config(n.zk.data("/config/users/alice")) == keys);
}

// Starts to replace the configuration of a user or client.
void replace_client_config(Node& n, const std::string& entity, const ConfigMap& config) {
  const auto replace = [config](const ConfigMap&) -> std::expected<ConfigMap, ApiError> { return config; };
  n.member->admin().configs().alter_client_configs({{entity, replace}}, AlterMode::kApply,
                                                   [](const auto& results) { CHECK(results[0].ok()); });
}

TEST_CASE("the znodes of an entity without quotas or credentials are removed (KAFKA-14285)") {
  Node n;
  const ConfigMap quota = {{"producer_byte_rate", "6"}};
  const auto replace = [&](const std::string& entity, const ConfigMap& config) {
    replace_client_config(n, entity, config);
    n.data.reactor.run();
  };
  for (const char* entity :
       {"clients/c", "users/a", "users/a/clients/x", "users/a/clients/y", "users/clients", "users/clients/clients/x"}) {
    replace(entity, quota);
  }
  replace("clients/c", {});
  CHECK_FALSE(n.zk.has("/config/clients/c"));
  CHECK(n.zk.has("/config/clients"));

  // A user with client quotas keeps its znode until the last of them is removed.
  replace("users/a", {});
  CHECK(zkdata::decode_config(n.zk.data("/config/users/a"))->empty());
  replace("users/a/clients/x", {});
  CHECK_FALSE(n.zk.has("/config/users/a/clients/x"));
  CHECK(*zkdata::decode_config(n.zk.data("/config/users/a/clients/y")) == quota);
  replace("users/a/clients/y", {});
  CHECK_FALSE(n.zk.has("/config/users/a"));

  replace("users/clients/clients/x", {});
  CHECK_FALSE(n.zk.has("/config/users/clients/clients"));
  CHECK(*zkdata::decode_config(n.zk.data("/config/users/clients")) == quota);
}

TEST_CASE("a quota is stored while its user's last other quota is being removed") {
  Node n;
  const ConfigMap quota = {{"producer_byte_rate", "6"}};
  replace_client_config(n, "users/a/clients/x", quota);
  n.data.reactor.run();
  replace_client_config(n, "users/a/clients/x", {});
  replace_client_config(n, "users/a", quota);
  n.data.reactor.run();
  CHECK_FALSE(n.zk.has("/config/users/a/clients"));
  CHECK(*zkdata::decode_config(n.zk.data("/config/users/a")) == quota);
}

}  // namespace
}  // namespace kz::broker::test
