// A broker whose ZooKeeper reads fail. A failed read must never be treated as an empty znode, and must be retried.
#include "core/broker/zk/zk_reads.h"
#include "tests/unit/core/broker/member_node.h"
#include "tests/unit/core/client/fake_broker.h"

namespace kz::broker::test {
namespace {

struct FailingReadsNode : Node {
  static constexpr const char* kOfTopic = "/config/topics/t";
  static constexpr const char* kMalformedConfig = R"({"version":1,"config":{"retention.ms":-1}})";

  FailingReadsNode() { create("t", 1, 1, {{"retention.ms", "5"}, {"cleanup.policy", "compact"}}); }
  void write(const std::string& path, const std::string& content) {
    session->create(path, content, ZkMode::kPersistent, [](const ZkResult&) {});
    session->set(path, content, -1, [](const ZkResult&) {});
    data.reactor.run();
  }
  void notify_change(const std::string& entity) {
    session->create(zkpath::kConfigChangePrefix, zkdata::encode_config_change(entity), ZkMode::kPersistentSequential,
                    [](const ZkResult&) {});
    data.reactor.run();
  }
  void new_session() {
    session->expire();
    data.reactor.run();
  }
  void end_failures() {
    session->failing.clear();
    data.reactor.advance(kReadRetryDelay);
  }
  void add_user(const std::string& name) {
    const auto credential = sasl::make_scram_credential(sasl::ScramMechanism::kSha512, "salted", "salt", 4096);
    write("/config/users/" + name,
          zkdata::encode_config({{"SCRAM-SHA-512", sasl::encode_scram_credential(credential)}}));
  }
  bool knows(const std::string& user) {
    return static_cast<bool>(data.broker->security().credentials().scram(sasl::ScramMechanism::kSha512, user));
  }
  LogConfig config(const char* topic = "t") { return data.broker->configs().log_config(topic); }
};

TEST_CASE("unreadable: a topic keeps all records until its config can be read, and the error is logged once") {
  FailingReadsNode n;
  const std::string stored = n.zk.data(n.kOfTopic);
  SUBCASE("no permission") { n.failing_reads[n.kOfTopic] = ZkCode::kNoAuth; }
  SUBCASE("malformed config") { n.write(n.kOfTopic, n.kMalformedConfig); }
  const client::test::CapturedLog captured;
  n.crash_and_restart();
  n.data.reactor.advance(ms(35'000));
  CHECK(n.config().retention_ms == -1);
  CHECK_FALSE(n.config().compact);
  CHECK(std::ranges::count_if(captured.lines(), [&](const auto& line) { return line.contains(n.kOfTopic); }) == 1);
  n.write(n.kOfTopic, stored);
  n.end_failures();
  CHECK(n.data.store.log("t", 0).config().retention_ms == 5);
  CHECK(n.config().compact);
}

TEST_CASE("unreadable: a topic keeps its last known config, but a recreated topic does not inherit it") {
  FailingReadsNode n;
  n.session->failing[n.kOfTopic] = ZkCode::kNoAuth;
  n.notify_change("topics/t");
  CHECK(n.config().retention_ms == 5);
  n.write(zkpath::delete_topic("t"), "");
  REQUIRE(n.create("t").error_code == ErrorCode::kNone);
  CHECK(n.data.store.log("t", 0).config().retention_ms == -1);
}

TEST_CASE("unreadable: startup fails on session expiry, a failed listing or an unreadable broker config") {
  const std::map<std::string, ZkCode> failures = {{FailingReadsNode::kOfTopic, ZkCode::kSessionExpired},
                                                  {"/config/users", ZkCode::kMarshalling},
                                                  {"/config/brokers/<default>", ZkCode::kNoAuth}};
  for (const auto& failure : failures) {
    FailingReadsNode n;
    n.session->failing = {failure};
    std::string why;
    n.member->load_configs([&](const Fallible<void>& loaded) { why = loaded ? "" : loaded.error().text(); });
    n.data.reactor.run();
    CHECK(why.contains(failure.first));
  }
}

TEST_CASE("unreadable: a user's znode does not affect other users, and is neither hidden nor overwritten") {
  FailingReadsNode n;
  n.add_user("a");
  n.add_user("b");
  n.failing_reads["/config/users/a"] = ZkCode::kNoAuth;
  n.crash_and_restart();
  CHECK(n.knows("b"));
  const auto users = n.call<kafka::DescribeUserScramCredentialsResponse>(kafka::DescribeUserScramCredentialsRequest{});
  CHECK(text(users.error_message).contains("/config/users/a"));
  const auto quotas = n.call<kafka::DescribeClientQuotasResponse>(kafka::DescribeClientQuotasRequest{});
  CHECK(quotas.error_code == ErrorCode::kUnknownServerError);
  ApiError outcome;
  n.member->admin().configs().alter_client_configs({{"users/a", [](const ConfigMap& stored) { return stored; }}},
                                                   AlterMode::kApply,
                                                   [&](const std::vector<ApiError>& r) { outcome = r.at(0); });
  n.data.reactor.run();
  CHECK(outcome.message.contains("NOAUTH"));
  n.end_failures();
  CHECK(n.knows("a"));
}

TEST_CASE("unreadable: a configuration is not altered, but can be replaced") {
  FailingReadsNode n;
  n.write(n.kOfTopic, n.kMalformedConfig);
  kafka::IncrementalAlterConfigsRequest alter;
  alter.resources.push_back({2, "t", {{"segment.ms", 0, "9"}}});
  const auto rejection = [&] {
    return text(n.call<kafka::IncrementalAlterConfigsResponse>(alter).responses.at(0).error_message);
  };
  CHECK(rejection().contains("kz zk-cli set"));
  n.session->lose_get = n.kOfTopic;
  CHECK(rejection().contains("SESSIONEXPIRED"));
  CHECK(n.zk.data(n.kOfTopic) == n.kMalformedConfig);
  kafka::AlterConfigsRequest replace;
  replace.resources.push_back({2, "t", {{"retention.ms", "6"}}});
  n.call<kafka::AlterConfigsResponse>(replace);
  CHECK(n.config().retention_ms == 6);
}

TEST_CASE("unreadable: AlterConfigs cannot store a value that would prevent startup") {
  Node n;
  kafka::AlterConfigsRequest replace;
  replace.resources.push_back({4, "", {{"of.a.plugin\xc0", "\xff"}}});
  n.call<kafka::AlterConfigsResponse>(replace);
  n.crash_and_restart();
}

TEST_CASE("a stored broker value that is ignored does not block the change of another key") {
  FailingReadsNode n;
  n.write("/config/brokers/<default>",
          zkdata::encode_config({{"listeners", "A://:1"}, {"log.retention.hours", "1"}, {"num.io.threads", "x"}}));
  n.notify_change("brokers/<default>");
  kafka::IncrementalAlterConfigsRequest alter;
  alter.resources.push_back({4, "", {{"log.retention.ms", 0, "9"}}});
  CHECK(n.call<kafka::IncrementalAlterConfigsResponse>(alter).responses.at(0).error_code == ErrorCode::kNone);
  CHECK(n.config("other").retention_ms == 9);
  alter.resources[0].configs[0].name = "log.retention.hours";
  CHECK(n.call<kafka::IncrementalAlterConfigsResponse>(alter).responses.at(0).error_code == ErrorCode::kInvalidRequest);
}

TEST_CASE("unreadable: an unreadable change notification only delays the config change") {
  for (const char* path : {"/config/changes", "/config/changes/config_change_0000000000"}) {
    FailingReadsNode n;
    n.session->failing[path] = ZkCode::kNoAuth;
    n.write(n.kOfTopic, zkdata::encode_config({{"retention.ms", "6"}}));
    n.notify_change("topics/t");
    n.end_failures();
    CHECK(n.config().retention_ms == 6);
    n.write(n.kOfTopic, zkdata::encode_config({{"retention.ms", "7"}}));
    n.notify_change("topics/t");
    CHECK(n.config().retention_ms == 7);
  }
}

TEST_CASE("unreadable: a failure to list users does not block a topic config change") {
  FailingReadsNode n;
  n.session->failing = {{"/config/changes", ZkCode::kNoAuth}, {"/config/users", ZkCode::kNoAuth}};
  n.write(n.kOfTopic, zkdata::encode_config({{"retention.ms", "6"}}));
  n.notify_change("topics/t");
  n.session->failing.erase("/config/changes");
  n.data.reactor.advance(ms(35'000));
  CHECK(n.config().retention_ms == 6);
}

TEST_CASE("a new session reloads configs whose notifications are gone, but not from an empty ZooKeeper") {
  FailingReadsNode n;
  n.add_user("a");
  n.notify_change("users/a");
  REQUIRE(n.knows("a"));
  n.session->remove("/config/users/a", -1, [](const ZkResult&) {});
  n.write(n.kOfTopic, zkdata::encode_config({{"retention.ms", "6"}}));
  n.write("/config/brokers/<default>", zkdata::encode_config({{"log.retention.ms", "-1"}}));
  n.new_session();
  CHECK_FALSE(n.knows("a"));
  n.zk.lose_everything();
  n.new_session();
  CHECK(n.config().retention_ms == 6);
  CHECK(n.config("other").retention_ms == -1);
}

TEST_CASE("a new session registers no broker that has not joined yet") {
  Node n;
  FakeZkSession session(n.zk);
  const ClusterMember starting(*n.data.broker, session, n.data.reactor, n.rng);
  session.expire();
  n.data.reactor.run();
  CHECK(n.zk.children(zkpath::kBrokerIds).size() == 1);
}

TEST_CASE("unreadable: the controller keeps brokers and topics that it cannot list, and lists them again") {
  FailingReadsNode n;
  const ControllerContext& known = n.member->controller().context();
  n.session->failing = {{zkpath::kBrokerIds, ZkCode::kNoAuth}, {zkpath::kTopics, ZkCode::kMarshalling}};
  zkdata::TopicNode topic;
  topic.partitions[0].replicas = {7};
  n.write(zkpath::topic("u"), zkdata::encode_topic(topic));
  n.write(zkpath::broker(8), n.zk.data(zkpath::broker(7)));
  CHECK(known.live.contains(7));
  CHECK(known.topics.contains("t"));
  n.end_failures();
  CHECK(known.live.contains(8));
  CHECK(known.topics.contains("u"));
}

TEST_CASE("unreadable: a new controller waits for brokers and topics, and for no other list") {
  for (const std::string_view path : {zkpath::kBrokerIds, zkpath::kTopics, zkpath::kDeleteTopics}) {
    FailingReadsNode n;
    n.session->failing.emplace(path, ZkCode::kNoAuth);
    n.new_session();
    CHECK(n.member->controller().ready() == (path == zkpath::kDeleteTopics));
    n.write(zkpath::delete_topic("t"), "");
    n.end_failures();
    CHECK_FALSE(n.zk.has(zkpath::topic("t")));
  }
}

TEST_CASE("unreadable: admin requests name the znode, and do not call the topic unknown") {
  FailingReadsNode n;
  const std::string path = zkpath::topic("t");
  n.session->failing[path] = n.session->failing_exists[path] = ZkCode::kNoAuth;
  const auto check = [&](const auto& result) {
    CHECK(result.error_code == ErrorCode::kUnknownServerError);
    CHECK(text(result.error_message).contains("NOAUTH for a read of " + path));
  };
  kafka::DeleteTopicsRequest deletion;
  deletion.topics.push_back({"t", {}});
  check(n.call<kafka::DeleteTopicsResponse>(deletion).responses.at(0));
  kafka::CreatePartitionsRequest growth;
  growth.topics.push_back({"t", 2, std::nullopt});
  check(n.call<kafka::CreatePartitionsResponse>(growth).results.at(0));
  kafka::AlterPartitionReassignmentsRequest move;
  move.topics.push_back({"t", {{0, std::vector<int32_t>{7}}}});
  check(n.call<kafka::AlterPartitionReassignmentsResponse>(move).responses.at(0).partitions.at(0));
}

TEST_CASE("unreadable: no topic is created unless collisions and a pending deletion are ruled out") {
  FailingReadsNode n;
  SUBCASE("the list of topics") { n.session->failing[zkpath::kTopics] = ZkCode::kMarshalling; }
  SUBCASE("the deletion marker") { n.session->failing_exists[zkpath::delete_topic("a.b")] = ZkCode::kNoAuth; }
  CHECK(n.create("a.b").error_code == ErrorCode::kUnknownServerError);
  CHECK_FALSE(n.zk.has(zkpath::topic("a.b")));
}

TEST_CASE("unreadable: the configuration of a topic on other brokers is not described as the default") {
  FailingReadsNode n;
  MetadataUpdate update = n.data.cluster();
  update.topics.push_back({"far", {1, 1}, {{0, PartitionInfo{9, 0, 0, 0, {9}, {9}, {}}}}});
  n.data.broker->apply_metadata(update);
  n.session->failing["/config/topics/far"] = ZkCode::kNoAuth;
  kafka::DescribeConfigsRequest request;
  request.resources.push_back({2, "far", std::nullopt});
  CHECK(n.call<kafka::DescribeConfigsResponse>(request).results.at(0).error_code == ErrorCode::kUnknownServerError);
}

TEST_CASE("unreadable: a broker with an unreadable registration is not treated as dead") {
  FailingReadsNode n;
  n.session->failing[zkpath::broker(7)] = ZkCode::kNoAuth;
  n.write(zkpath::broker(8), n.zk.data(zkpath::broker(7)));
  CHECK(n.member->controller().context().live_brokers() == std::vector<BrokerId>{7, 8});
}

TEST_CASE("unreadable: a new controller takes over a topic or a partition state once it can read it") {
  for (const std::string& path : {zkpath::topic("t"), zkpath::state({"t", 0})}) {
    FailingReadsNode n;
    n.session->failing[path] = ZkCode::kNoAuth;
    n.new_session();
    REQUIRE(n.member->controller().ready());
    n.end_failures();
    const auto* partition = n.member->controller().context().partition({"t", 0});
    REQUIRE(partition != nullptr);
    CHECK(partition->state == PartitionState::kOnline);
  }
}

TEST_CASE("unreadable: the request to delete a topic is kept until the topic can be read") {
  FailingReadsNode n;
  n.session->failing[zkpath::topic("t")] = ZkCode::kNoAuth;
  n.new_session();
  n.write(zkpath::delete_topic("t"), "");
  n.data.reactor.advance(3 * kReadRetryDelay);
  CHECK(n.zk.has(zkpath::delete_topic("t")));
  n.end_failures();
  CHECK_FALSE(n.zk.has(zkpath::topic("t")));
}

TEST_CASE("unreadable: the controller reads new partitions and admin znodes again") {
  FailingReadsNode n;
  n.session->failing = {{zkpath::topic("t"), ZkCode::kNoAuth},
                        {zkpath::kPreferredElection, ZkCode::kNoAuth},
                        {zkpath::kReassign, ZkCode::kNoAuth}};
  zkdata::TopicNode topic = *zkdata::decode_topic(n.zk.data(zkpath::topic("t")));
  topic.partitions[1].replicas = {7};
  n.write(zkpath::topic("t"), zkdata::encode_topic(topic));
  n.write(zkpath::kPreferredElection, zkdata::encode_partition_list({{"t", 0}}));
  n.write(zkpath::kReassign, R"({"version":1,"partitions":[]})");
  n.end_failures();
  CHECK(n.zk.has(zkpath::state({"t", 1})));
  CHECK_FALSE(n.zk.has(zkpath::kPreferredElection));
  CHECK_FALSE(n.zk.has(zkpath::kReassign));
}

TEST_CASE("unreadable: the controller does not resign because it cannot read /controller") {
  FailingReadsNode n;
  n.session->failing[zkpath::kController] = ZkCode::kNoAuth;
  n.write(zkpath::kController, n.zk.data(zkpath::kController));
  CHECK(n.member->controller().ready());
  n.session->remove(zkpath::kController, -1, [](const ZkResult&) {});
  n.end_failures();
  CHECK(n.zk.has(zkpath::kController));
}

TEST_CASE("unreadable: an ISR change reaches the metadata although its notification cannot be read") {
  FailingReadsNode n;
  const std::string state = zkpath::state({"t", 0}), notification = "/isr_change_notification/isr_change_0000000000";
  n.write(state, n.zk.data(state));
  n.session->failing[notification] = ZkCode::kNoAuth;
  n.write(notification, zkdata::encode_partition_list({{"t", 0}}));
  CHECK(n.data.broker->image()->partition("t", 0)->partition_epoch == n.zk.stat(state).version);
}

}  // namespace
}  // namespace kz::broker::test
