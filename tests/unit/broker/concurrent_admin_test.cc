// Admin requests of different connections that race for the same znodes.
#include "tests/unit/broker/member_node.h"

namespace kz::broker::test {
namespace {

TEST_CASE("of two concurrent creations of a topic, the winner's configuration is stored") {
  Node n;
  SUBCASE("a new name") {}
  SUBCASE("a configuration is left over") {
    n.session->create("/config/topics/t", encode_config({{"segment.ms", "9"}}), ZkMode::kPersistent,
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
  CHECK(*decode_config(n.zk.data("/config/topics/t")) == outcomes.at(ErrorCode::kNone));
}

TEST_CASE("concurrent changes of different configuration keys are both stored") {
  Node n;
  n.create("t");
  const auto change_both = [&](int8_t type, const std::string& name, const std::string& path, const ConfigMap& keys) {
    for (const auto& [key, value] : keys) {
      ConfigAlteration alteration{type, name, false, {{key, ConfigAlteration::Op::kSet, value}}};
      n.member->admin().alter_configs({alteration}, false, [](const auto& results) { CHECK(results[0].ok()); });
    }
    n.data.reactor.run();
    CHECK(*decode_config(n.zk.data(path)) == keys);
  };
  change_both(2, "t", "/config/topics/t", {{"retention.ms", "5"}, {"segment.ms", "6"}});
  change_both(4, "", "/config/brokers/<default>", {{"log.retention.ms", "5"}, {"log.roll.ms", "6"}});
}

TEST_CASE("concurrent changes of one user's quotas and credentials are both stored") {
  Node n;
  const ConfigMap keys = {{"consumer_byte_rate", "5"}, {"producer_byte_rate", "6"}};
  for (const auto& entry : keys) {
    const auto add = [entry](ConfigMap stored) -> std::expected<ConfigMap, ApiError> {
      stored.insert(entry);
      return stored;
    };
    n.member->admin().alter_client_configs({{"users/alice", add}}, false,
                                           [](const auto& results) { CHECK(results[0].ok()); });
  }
  n.data.reactor.run();
  CHECK(*decode_config(n.zk.data("/config/users/alice")) == keys);
}

}  // namespace
}  // namespace kz::broker::test
