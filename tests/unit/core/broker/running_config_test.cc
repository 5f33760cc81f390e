// How a running broker applies dynamic config changes, and what it logs for those that it cannot apply.
#include "tests/unit/core/broker/member_node.h"
#include "tests/unit/core/client/fake_broker.h"

namespace kz::broker::test {
namespace {

constexpr const char* kUncleanKey = "unclean.leader.election.enable";

// The only ISR member of t-0 is broker 8, which is down.
struct LeaderlessNode : Node {
  static constexpr int8_t kOfTopic = 2, kOfBroker = 4;

  explicit LeaderlessNode(ConfigMap properties = kSmall, ConfigMap of_topic = {}) : Node(std::move(properties)) {
    create("t", 1, 1, std::move(of_topic));
    zkdata::TopicNode topic = *zkdata::decode_topic(zk.data(zkpath::topic("t")));
    topic.partitions[0].replicas = {8, 7};
    zkdata::PartitionStateNode lost = state();
    lost.leader = kNoLeader;
    lost.isr = {8};
    session->set(zkpath::topic("t"), zkdata::encode_topic(topic), -1, [](const ZkResult&) {});
    session->set(zkpath::state({"t", 0}), zkdata::encode_partition_state(lost), -1, [](const ZkResult&) {});
    data.reactor.run();
    crash_and_restart();
    REQUIRE(state().leader == kNoLeader);
  }
  zkdata::PartitionStateNode state() const {
    return *zkdata::decode_partition_state(zk.data(zkpath::state({"t", 0})), 0);
  }
  BrokerId leader_after(int8_t type, const std::string& name, const ConfigMap& config) {
    kafka::AlterConfigsRequest request;
    request.resources.push_back({type, name, {}});
    for (const auto& [key, value] : config) request.resources[0].configs.push_back({key, value});
    REQUIRE(call<kafka::AlterConfigsResponse>(request).responses.at(0).error_code == ErrorCode::kNone);
    data.reactor.advance(ms(1));  // the controller asks for the log end
    return state().leader;
  }
};

TEST_CASE("unclean elections begin when the brokers' default allows them") {
  for (const char* broker : {"", "7"}) {
    LeaderlessNode n;
    CHECK(n.leader_after(n.kOfBroker, broker, {{kUncleanKey, "true"}}) == 7);
  }
}

TEST_CASE("unclean elections: the topic config overrides the dynamic default, which overrides the file") {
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

TEST_CASE("boolean configs ignore case and surrounding whitespace") {
  for (const char* yes : {"True", " TRUE "}) {
    LeaderlessNode n;
    CHECK(n.leader_after(n.kOfTopic, "t", {{kUncleanKey, yes}}) == 7);
    const BrokerConfigs configs(ConfigMap{{"zookeeper.connect", "z"},
                                          {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                                          {"allow.everyone.if.no.acl.found", yes}});
    CHECK(authorizer_config(configs).value().value().allow_without_acls);
  }
}

TEST_CASE("sasl.login.* configures the broker's token refresh") {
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

TEST_CASE("a dynamic config is logged only if it does not apply immediately") {
  DataFixture f(ConfigMap{{"password.encoder.secret", "secret"}});
  ConfigMap stored;
  const auto logged = [&](const char* key, const char* value) {
    const client::test::CapturedLog captured;
    stored[key] = value;
    f.broker->set_dynamic_broker_config(
        true, f.broker->passwords().close(stored, {}, [](size_t n) { return std::string(n, 'r'); }).value());
    return captured.lines().empty() ? std::string() : captured.lines().front();
  };
  CHECK(logged("num.io.threads", "6") == "");  // applied during startup
  f.broker->mark_configured();
  CHECK(logged("log.cleaner.threads", "2") == "");
  CHECK(logged("listener.name.other.plain.sasl.jaas.config", "PlainLoginModule required;") == "");
  CHECK(logged("listener.name.plaintext.plain.sasl.jaas.config", "PlainLoginModule required;")
            .contains("inter-broker login"));
  CHECK(logged("log.cleaner.backoff.ms", "2") == "");
  CHECK(logged("num.replica.fetchers", "2") == "");
  CHECK(logged("listener.name.plaintext.max.connections", "2") == "");
  CHECK(logged("num.io.threads", "4").contains("only after a restart"));
  CHECK(logged("sasl.mechanism.inter.broker.protocol", "PLAIN").contains("only after a restart"));
  CHECK(logged("listener.name.plaintext.num.network.threads", "2").contains("no effect"));
  CHECK(logged("sasl.login.refresh.window.jitter", "0.1").contains("only sasl.login.refresh.window.factor"));
}

}  // namespace
}  // namespace kz::broker::test
