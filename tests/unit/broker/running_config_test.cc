// What a running broker does about keys that change, and what it says of those that it does not follow.
#include "tests/unit/broker/member_node.h"
#include "tests/unit/client/fake_broker.h"

namespace kz::broker::test {
namespace {

constexpr const char* kUncleanKey = "unclean.leader.election.enable";

// t-0 was in sync on broker 8 alone, which is gone.
struct LeaderlessNode : Node {
  static constexpr int8_t kOfTopic = 2, kOfBroker = 4;

  explicit LeaderlessNode(ConfigMap properties = kSmall, ConfigMap of_topic = {}) : Node(std::move(properties)) {
    create("t", 1, 1, std::move(of_topic));
    TopicNode topic = *decode_topic(zk.data(zkpath::topic("t")));
    topic.partitions[0].replicas = {8, 7};
    PartitionStateNode lost = state();
    lost.leader = kNoLeader;
    lost.isr = {8};
    session->set(zkpath::topic("t"), encode_topic(topic), -1, [](const ZkResult&) {});
    session->set(zkpath::state({"t", 0}), encode_partition_state(lost), -1, [](const ZkResult&) {});
    data.reactor.run();
    crash_and_restart();
    REQUIRE(state().leader == kNoLeader);
  }
  PartitionStateNode state() const { return *decode_partition_state(zk.data(zkpath::state({"t", 0})), 0); }
  BrokerId leader_after(int8_t type, const std::string& name, const ConfigMap& config) {
    kafka::AlterConfigsRequest request;
    request.resources.push_back({type, name, {}});
    for (const auto& [key, value] : config) request.resources[0].configs.push_back({key, value});
    REQUIRE(ask<kafka::AlterConfigsResponse>(request).responses.at(0).error_code == ErrorCode::kNone);
    return state().leader;
  }
};

TEST_CASE("unclean elections begin when the brokers' default allows them") {
  for (const char* broker : {"", "7"}) {
    LeaderlessNode n;
    CHECK(n.leader_after(n.kOfBroker, broker, {{kUncleanKey, "true"}}) == 7);
  }
}

TEST_CASE("unclean elections: the topic goes before the dynamic default, and that before the file") {
  LeaderlessNode n({{kUncleanKey, "true"}}, {{kUncleanKey, "False"}});
  CHECK(n.leader_after(n.kOfBroker, "", {{kUncleanKey, "true"}}) == kNoLeader);
  SUBCASE("allowed") { CHECK(n.leader_after(n.kOfTopic, "t", {}) == 7); }
  SUBCASE("forbidden") {
    n.leader_after(n.kOfBroker, "", {{kUncleanKey, "false"}});
    CHECK(n.leader_after(n.kOfTopic, "t", {}) == kNoLeader);
    n.session->expire();  // a new controller looks at all partitions
    n.data.reactor.run();
    REQUIRE(n.member->controller().ready());
    CHECK(n.state().leader == kNoLeader);
  }
}

TEST_CASE("no unclean election for a topic whose configuration cannot be read") {
  LeaderlessNode n(kSmall, {{kUncleanKey, "false"}});
  n.session->failing["/config/topics/t"] = ZkCode::kNoAuth;
  CHECK(n.leader_after(n.kOfBroker, "", {{kUncleanKey, "true"}}) == kNoLeader);
}

TEST_CASE("true is true however it is written") {
  for (const char* yes : {"True", " TRUE "}) {
    LeaderlessNode n;
    CHECK(n.leader_after(n.kOfTopic, "t", {{kUncleanKey, yes}}) == 7);
    const BrokerConfigs configs(ConfigMap{{"zookeeper.connect", "z"},
                                          {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                                          {"allow.everyone.if.no.acl.found", yes}});
    CHECK(authorizer_config(configs).value().value().allow_without_acls);
  }
}

TEST_CASE("sasl.login.* says when a broker asks for its next token") {
  const BrokerConfigs configs(
      ConfigMap{{"zookeeper.connect", "z"},
                {"listeners", "SASL_PLAINTEXT://h:1"},
                {"inter.broker.listener.name", "SASL_PLAINTEXT"},
                {"sasl.enabled.mechanisms", "OAUTHBEARER"},
                {"sasl.mechanism.inter.broker.protocol", "OAUTHBEARER"},
                {"sasl.oauthbearer.token.endpoint.url", "http://provider"},
                {"sasl.login.refresh.window.factor", "0.5"},
                {"listener.name.sasl_plaintext.oauthbearer.sasl.login.refresh.window.factor", "0.75"},
                {"listener.name.sasl_plaintext.sasl.login.retry.backoff.ms", "7"}});
  const TokenRenewal renewal = peer_login(configs, {}, "SASL_PLAINTEXT").value().renewal;
  CHECK(renewal.refresh_window_factor == 0.75);
  CHECK(renewal.retry_ms == 7);
  CHECK(renewal.retry_max_ms == 10000);
}

TEST_CASE("a dynamic key is named in the log only when it does not apply at once") {
  DataFixture f(ConfigMap{{"password.encoder.secret", "secret"}});
  ConfigMap stored;
  const auto said = [&](const char* key, const char* value) {
    const client::test::CapturedLog captured;
    stored[key] = value;
    f.broker->set_dynamic_broker_config(
        true, f.broker->passwords().close(stored, {}, [](size_t n) { return std::string(n, 'r'); }).value());
    return captured.lines().empty() ? std::string() : captured.lines().front();
  };
  CHECK(said("num.io.threads", "6") == "");  // this start applies it
  f.broker->mark_configured();
  CHECK(said("log.cleaner.threads", "2") == "");
  CHECK(said("listener.name.other.plain.sasl.jaas.config", "PlainLoginModule required;") == "");
  CHECK(said("listener.name.plaintext.plain.sasl.jaas.config", "PlainLoginModule required;").contains("own login"));
  CHECK(said("log.cleaner.backoff.ms", "2") == "");
  CHECK(said("num.replica.fetchers", "2") == "");
  CHECK(said("listener.name.plaintext.max.connections", "2") == "");
  CHECK(said("num.io.threads", "4").contains("when the broker starts"));
  CHECK(said("sasl.mechanism.inter.broker.protocol", "PLAIN").contains("when the broker starts"));
  CHECK(said("listener.name.plaintext.num.network.threads", "2").contains("no effect"));
  CHECK(said("sasl.login.refresh.window.jitter", "0.1").contains("only sasl.login.refresh.window.factor"));
}

}  // namespace
}  // namespace kz::broker::test
