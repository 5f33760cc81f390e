// Topic creation and deletion, config changes and auto-creation against a single broker.
#include "core/broker/api/table.h"
#include "core/kafka/api.h"
#include "core/kafka/releases.h"
#include "tests/unit/core/broker/member_node.h"

using namespace kz;
using namespace kz::broker;
using namespace kz::broker::test;

// tests/e2e/broker/test_kafka_requests.py compares the exact ranges with Kafka 3.9.1.
TEST_CASE("every served API supports all versions that Kafka 3.9 does") {
  for (const ServedApi& range : served_apis()) {
    const kafka::ApiInfo* api = kafka::find_api(range.api_key);
    REQUIRE(api != nullptr);
    CAPTURE(api->name);
    CHECK(range.min_version == 0);
    CHECK(range.max_version >= kafka::kApiReleases[range.api_key].max_version(kafka::k39));
  }
}

TEST_CASE("CreateTopics writes the znodes and returns the topic id and configs") {
  Node n;
  const auto created = n.create("t", -1, -1, {{"retention.ms", "1000"}});
  CHECK(created.error_code == ErrorCode::kNone);
  CHECK(!created.error_message);
  CHECK(created.num_partitions == 2);
  CHECK(created.replication_factor == 1);
  CHECK(created.topic_id == zkdata::decode_topic(n.zk.data("/brokers/topics/t"))->topic_id);
  CHECK(*zkdata::decode_config(n.zk.data("/config/topics/t")) == ConfigMap{{"retention.ms", "1000"}});
  REQUIRE(created.configs);
  bool found = false;
  for (const auto& c : *created.configs) {
    if (c.name != "retention.ms") continue;
    found = true;
    CHECK(text(c.value) == "1000");
    CHECK(c.config_source == 1);
  }
  CHECK(found);
  // The log was created with the topic's config.
  CHECK(n.data.store.log("t", 0).config().retention_ms == 1000);
  CHECK(n.data.broker->image()->partition("t", 1)->leader == DataFixture::kSelf);
  // Version 0 has neither topic ids nor configs.
  CHECK(n.create("old", 1, 1, {}, false, 0).error_code == ErrorCode::kNone);
}

TEST_CASE("CreateTopics rejects invalid topics with Kafka's error messages") {
  Node n;
  n.create("t");
  const auto rejected = [&](const auto& result, ErrorCode code, const std::string& message) {
    CHECK(result.error_code == code);
    CHECK(text(result.error_message) == message);
    CHECK(result.num_partitions == -1);
  };
  rejected(n.create("t"), ErrorCode::kTopicAlreadyExists, "Topic 't' already exists.");
  rejected(n.create("rf", 1, 2), ErrorCode::kInvalidReplicationFactor,
           "Replication factor: 2 larger than available brokers: 1.");
  rejected(n.create("p", 0, 1), ErrorCode::kInvalidPartitions, "Number of partitions must be larger than 0.");
  rejected(n.create("p", 1, 0), ErrorCode::kInvalidReplicationFactor, "Replication factor must be larger than 0.");
  rejected(n.create("a b"), ErrorCode::kInvalidTopicException,
           "Topic name is invalid: 'a b' contains one or more characters other than ASCII alphanumerics, '.', '_' and "
           "'-'");
  n.create("a.b");
  rejected(n.create("a_b"), ErrorCode::kInvalidTopicException, "Topic 'a_b' collides with existing topics: a.b");
  rejected(n.create("c", 1, 1, {{"retention.ms", "abc"}}), ErrorCode::kInvalidConfig,
           "Invalid value abc for configuration retention.ms: Not a number of type LONG");
  CHECK(n.create("c", 1, 1, {{"foo.bar", "1"}}).error_code == ErrorCode::kInvalidConfig);
  CHECK(!n.zk.has("/brokers/topics/c"));
  CHECK(!n.zk.has("/config/topics/c"));

  kafka::CreateTopicsRequest twice;
  twice.timeout_ms = 1000;
  twice.topics.resize(2);
  twice.topics[0].name = twice.topics[1].name = "twice";
  const auto response = n.call<kafka::CreateTopicsResponse>(twice);
  REQUIRE(response.topics.size() == 2);
  for (const auto& topic : response.topics) {
    CHECK(topic.error_code == ErrorCode::kInvalidRequest);
    CHECK(text(topic.error_message) == "Found multiple entries for this topic.");
  }
}

TEST_CASE("CreateTopics: manual assignments and validate_only") {
  Node n;
  kafka::CreateTopicsRequest request;
  request.timeout_ms = 1000;
  auto& topic = request.topics.emplace_back();
  topic.name = "m";
  topic.num_partitions = -1;
  topic.replication_factor = -1;
  topic.assignments = {{0, {7}}, {1, {7}}};
  CHECK(n.call<kafka::CreateTopicsResponse>(request).topics[0].num_partitions == 2);
  topic.name = "gap";
  topic.assignments = {{0, {7}}, {2, {7}}};
  CHECK(text(n.call<kafka::CreateTopicsResponse>(request).topics[0].error_message) ==
        "partitions should be a consecutive 0-based integer sequence");
  topic.assignments = {{0, {7, 7}}};
  CHECK(n.call<kafka::CreateTopicsResponse>(request).topics[0].error_code == ErrorCode::kInvalidReplicaAssignment);
  topic.num_partitions = 1;
  CHECK(n.call<kafka::CreateTopicsResponse>(request).topics[0].error_code == ErrorCode::kInvalidRequest);
  const auto checked = n.create("dry", 3, 1, {}, true);
  CHECK(checked.error_code == ErrorCode::kNone);
  CHECK(checked.num_partitions == 3);
  CHECK(!n.zk.has("/brokers/topics/dry"));
  CHECK(!n.zk.has("/config/topics/dry"));
}

TEST_CASE("CreateTopics times out immediately with timeout 0, and after the timeout if a partition has no leader") {
  Node n;
  kafka::CreateTopicsRequest request;
  request.timeout_ms = 0;
  request.topics.emplace_back().name = "now";
  request.topics[0].num_partitions = request.topics[0].replication_factor = 1;
  CHECK(n.call<kafka::CreateTopicsResponse>(request).topics[0].error_code == ErrorCode::kRequestTimedOut);
  CHECK(n.zk.has("/brokers/topics/now"));
  // The only replica is on a broker that is not running.
  kafka::CreateTopicsRequest lost;
  lost.timeout_ms = 500;
  auto& topic = lost.topics.emplace_back();
  topic.name = "lost";
  topic.num_partitions = topic.replication_factor = -1;
  topic.assignments = {{0, {9}}};
  const auto outcome = n.data.send(lost, 7);
  n.data.reactor.run();
  CHECK(outcome->pending());
  n.data.reactor.advance(ms(500));
  const auto late = DataFixture::decode<kafka::CreateTopicsResponse>(*outcome, 7).topics[0];
  CHECK(late.error_code == ErrorCode::kRequestTimedOut);
  CHECK(text(late.error_message) ==
        "The request timed out. The topic was created, but partition 0 has no leader until one of its brokers is "
        "online: 9");
}

TEST_CASE("a controller can create topics before it has applied its own UpdateMetadata") {
  Node n;
  std::vector<std::move_only_function<void()>> control_requests;
  n.run_control_requests = [&](std::move_only_function<void()> order) { control_requests.push_back(std::move(order)); };
  n.crash_and_restart();
  REQUIRE(n.data.broker->image()->brokers().empty());
  kafka::CreateTopicsRequest request;
  request.timeout_ms = 0;
  request.topics.emplace_back().name = "early";
  request.topics[0].num_partitions = request.topics[0].replication_factor = 1;
  CHECK(n.call<kafka::CreateTopicsResponse>(request).topics[0].error_code == ErrorCode::kRequestTimedOut);
  REQUIRE(n.zk.has("/brokers/topics/early"));
  while (!control_requests.empty()) {
    for (auto& order : std::exchange(control_requests, {})) order();
    n.data.reactor.run();
  }
  CHECK(n.data.broker->image()->partition("early", 0)->leader == DataFixture::kSelf);
}

TEST_CASE("a request that exceeds the partition limit is rejected") {
  Node n;
  n.create("t");
  const auto huge = n.create("huge", INT32_MAX);
  CHECK(huge.error_code == ErrorCode::kInvalidPartitions);
  CHECK(text(huge.error_message) ==
        "Number of partitions must not be larger than 100000 in one request, but 2147483647 were requested.");
  kafka::CreatePartitionsRequest grow;
  grow.topics.push_back({"t", INT32_MAX, std::nullopt});
  CHECK(n.call<kafka::CreatePartitionsResponse>(grow).results.at(0).error_code == ErrorCode::kInvalidPartitions);
  // The limit applies to the sum over all topics in the request.
  kafka::CreateTopicsRequest several;
  several.validate_only = true;
  for (const char* name : {"a", "b", "c"}) {
    auto& topic = several.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = 40'000;
    topic.replication_factor = 1;
  }
  const auto outcome = n.call<kafka::CreateTopicsResponse>(several);
  CHECK(outcome.topics.at(1).error_code == ErrorCode::kNone);
  CHECK(outcome.topics.at(2).error_code == ErrorCode::kInvalidPartitions);
}

TEST_CASE("a topic that exceeds jute.maxbuffer is rejected and leaves no znodes") {
  Node n;
  const auto big = n.create("big", 100'000, 1, {{"retention.ms", "5"}});
  CHECK(big.error_code == ErrorCode::kInvalidRequest);
  CHECK(text(big.error_message).find("jute.maxbuffer") != std::string::npos);
  CHECK(!n.zk.has("/config/topics/big"));
  CHECK(!n.zk.has("/brokers/topics/big"));
  CHECK(n.create("small").error_code == ErrorCode::kNone);
}

TEST_CASE("CreatePartitions") {
  Node n;
  n.create("t", 2);
  const auto grow = [&](int32_t count, const std::string& name = "t") {
    kafka::CreatePartitionsRequest request;
    request.timeout_ms = 1000;
    request.topics.push_back({name, count, std::nullopt});
    return n.call<kafka::CreatePartitionsResponse>(request).results.at(0);
  };
  CHECK(text(grow(1).error_message) == "Topic currently has 2 partitions, which is higher than the requested 1.");
  CHECK(text(grow(2).error_message) == "Topic already has 2 partitions.");
  CHECK(grow(2).error_code == ErrorCode::kInvalidPartitions);
  CHECK(text(grow(5, "nope").error_message) == "The topic 'nope' does not exist.");
  CHECK(grow(5).error_code == ErrorCode::kNone);
  CHECK(n.data.broker->image()->partition("t", 4)->leader == DataFixture::kSelf);
  CHECK(zkdata::decode_topic(n.zk.data("/brokers/topics/t"))->partitions.size() == 5);
}

TEST_CASE("DeleteTopics by name and by id") {
  Node n;
  n.create("t");
  const auto by_id = n.create("u").topic_id;
  kafka::DeleteTopicsRequest request;
  request.timeout_ms = 1000;
  request.topics.push_back({"t", {}});
  request.topics.push_back({std::nullopt, by_id});
  request.topics.push_back({std::nullopt, kafka::Uuid{1, 1}});
  request.topics.push_back({"nope", {}});
  const auto response = n.call<kafka::DeleteTopicsResponse>(request);
  REQUIRE(response.responses.size() == 4);
  CHECK(response.responses[0].error_code == ErrorCode::kNone);
  CHECK(response.responses[1].error_code == ErrorCode::kNone);
  CHECK(text(response.responses[1].name) == "u");
  CHECK(response.responses[2].error_code == ErrorCode::kUnknownTopicId);
  CHECK(response.responses[3].error_code == ErrorCode::kUnknownTopicOrPartition);
  CHECK(n.zk.children("/brokers/topics").empty());
  CHECK(!n.data.broker->image()->topic("t"));
  CHECK(n.data.store.logs.empty());
  // The name can be reused immediately.
  CHECK(n.create("t").error_code == ErrorCode::kNone);
}

TEST_CASE("configurations are altered through /config/changes and reach the log") {
  Node n;
  n.create("t", 1, 1, {{"retention.ms", "1000"}});
  const auto alter = [&](const std::string& topic, const std::string& key, int8_t op,
                         std::optional<std::string> value) {
    kafka::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = 2;
    resource.resource_name = topic;
    resource.configs.push_back({key, op, std::move(value)});
    return n.call<kafka::IncrementalAlterConfigsResponse>(request).responses.at(0);
  };
  CHECK(alter("t", "segment.bytes", 0, "4096").error_code == ErrorCode::kNone);
  CHECK(n.data.store.log("t", 0).config().segment_bytes == 4096);
  CHECK(n.data.store.log("t", 0).config().retention_ms == 1000);
  CHECK(n.zk.children("/config/changes").size() == 1);
  CHECK(alter("t", "retention.ms", 1, std::nullopt).error_code == ErrorCode::kNone);
  CHECK(n.data.store.log("t", 0).config().retention_ms == 604800000);
  CHECK(alter("t", "cleanup.policy", 2, "compact").error_code == ErrorCode::kNone);
  CHECK(n.data.store.log("t", 0).config().compact);
  CHECK(n.data.store.log("t", 0).config().del);
  CHECK(alter("t", "cleanup.policy", 3, "delete").error_code == ErrorCode::kNone);
  CHECK(!n.data.store.log("t", 0).config().del);
  CHECK(text(alter("t", "retention.ms", 2, "1").error_message) ==
        "Config value append is not allowed for config key: retention.ms");
  CHECK(text(alter("t", "retention.ms", 0, std::nullopt).error_message) ==
        "Null value not supported for : retention.ms");
  CHECK(text(alter("t", "retention.ms", 0, "x").error_message) ==
        "Invalid config value for resource ConfigResource(type=TOPIC, name='t'): Invalid value x for configuration "
        "retention.ms: Not a number of type LONG");
  CHECK(text(alter("nope", "retention.ms", 0, "1").error_message) == "The topic 'nope' does not exist.");
  CHECK(text(alter("t", "foo.bar", 0, "1").error_message) == "Unknown topic config name: foo.bar");

  // AlterConfigs replaces the whole config.
  kafka::AlterConfigsRequest replace;
  replace.resources.push_back({2, "t", {{"retention.ms", "5"}}});
  CHECK(n.call<kafka::AlterConfigsResponse>(replace).responses.at(0).error_code == ErrorCode::kNone);
  CHECK(*zkdata::decode_config(n.zk.data("/config/topics/t")) == ConfigMap{{"retention.ms", "5"}});
  // Changes that a tool writes directly to ZooKeeper are applied too.
  n.session->set("/config/topics/t", zkdata::encode_config({{"retention.ms", "6"}}), -1, [](const ZkResult&) {});
  n.session->create(zkpath::kConfigChangePrefix, zkdata::encode_config_change("topics/t"),
                    ZkMode::kPersistentSequential, [](const ZkResult&) {});
  n.data.reactor.run();
  CHECK(n.data.store.log("t", 0).config().retention_ms == 6);
}

TEST_CASE("an invalid dynamic broker config is rejected with INVALID_REQUEST") {
  Node n;
  const auto alter = [&](const std::string& key, const std::string& value) {
    kafka::IncrementalAlterConfigsRequest request;
    request.resources.push_back({4, "", {{key, 0, value}}});
    return n.call<kafka::IncrementalAlterConfigsResponse>(request).responses.at(0);
  };
  const auto rejected = alter("log.dirs", "/x");
  CHECK(rejected.error_code == ErrorCode::kInvalidRequest);
  CHECK(text(rejected.error_message) == "Cannot update these configs dynamically: Set(log.dirs)");
  CHECK(text(alter("log.retention.ms", "x").error_message) ==
        "Invalid value x for configuration log.retention.ms: Not a number of type LONG");
  CHECK(n.config_notifications == 0);
  CHECK(alter("log.retention.ms", "7").error_code == ErrorCode::kNone);
  CHECK(n.config_notifications == 1);  // the host is notified
}

TEST_CASE("a broker's config takes effect if the request pads its id with a zero") {
  Node n;
  kafka::IncrementalAlterConfigsRequest request;
  request.resources.push_back({4, fmt::format("0{}", n.data.kSelf), {{"log.retention.ms", 0, "7"}}});
  CHECK(n.call<kafka::IncrementalAlterConfigsResponse>(request).responses.at(0).error_code == ErrorCode::kNone);
  CHECK(n.config_notifications == 1);
}

TEST_CASE("old notifications of configuration changes are purged") {
  Node n;
  n.create("t");
  kafka::AlterConfigsRequest replace;
  replace.resources.push_back({2, "t", {{"retention.ms", "5"}}});
  n.call<kafka::AlterConfigsResponse>(replace);
  CHECK(n.zk.children("/config/changes").size() == 1);
  n.data.reactor.advance(ms(16 * 60 * 1000));
  n.call<kafka::AlterConfigsResponse>(replace);
  CHECK(n.zk.children("/config/changes") == std::vector<std::string>{"config_change_0000000001"});
}

TEST_CASE("a config read that is interrupted by session expiry is retried in the next session") {
  Node n;
  n.create("t");
  n.session->lose_get = "/config/topics/t";
  n.session->set("/config/topics/t", zkdata::encode_config({{"retention.ms", "6"}}), -1, [](const ZkResult&) {});
  n.session->create(zkpath::kConfigChangePrefix, zkdata::encode_config_change("topics/t"),
                    ZkMode::kPersistentSequential, [](const ZkResult&) {});
  n.data.reactor.run();
  CHECK(n.data.store.log("t", 0).config().retention_ms == 604800000);
  n.session->expire();
  n.data.reactor.run();
  CHECK(n.data.store.log("t", 0).config().retention_ms == 6);
}

TEST_CASE("a log directory failure notifies the controller and takes only its partitions offline") {
  Node n;
  n.create("t");
  n.create("u");
  n.data.store.log("t", 0).is_offline = true;
  n.data.store.on_directory_failed("/data", "the disk is gone");
  n.data.reactor.run();
  CHECK(std::ranges::count(n.zk.writes, "create /log_dir_event_notification/log_dir_event_0000000000") == 1);
  CHECK(n.zk.children(zkpath::kLogDirNotifications).empty());
  const auto state = zkdata::decode_partition_state(n.zk.data(zkpath::state({"t", 0})), 0);
  REQUIRE(state.has_value());
  CHECK(state->leader == -1);
  CHECK(state->isr == std::vector<BrokerId>{DataFixture::kSelf});

  kafka::MetadataRequest request;
  request.topics.emplace();
  request.topics->emplace_back().name = "t";
  request.topics->emplace_back().name = "u";
  const auto metadata = n.call<kafka::MetadataResponse>(request);
  for (const auto& topic : metadata.topics) {
    const bool lost = topic.name == "t";
    const auto& p = topic.partitions.at(0);
    CHECK(p.error_code == (lost ? ErrorCode::kLeaderNotAvailable : ErrorCode::kNone));
    CHECK(p.leader_id == (lost ? -1 : DataFixture::kSelf));
    CHECK(p.offline_replicas.size() == (lost ? 1 : 0));
  }
  kafka::ProduceRequest produce;
  produce.acks = 1;
  produce.topic_data.push_back({"t", {{0, DataFixture::batch({"x"})}}});
  produce.topic_data.push_back({"u", {{0, DataFixture::batch({"x"})}}});
  const auto produced = n.call<kafka::ProduceResponse>(produce, 9);
  CHECK(produced.responses.at(0).partition_responses.at(0).error_code == ErrorCode::kKafkaStorageError);
  CHECK(produced.responses.at(1).partition_responses.at(0).error_code == ErrorCode::kNone);
}

TEST_CASE("a broker that is not the controller also creates __consumer_offsets") {
  Node n;
  zkdata::ControllerNode other;
  other.broker = 9;
  n.session->set("/controller", zkdata::encode_controller(other), -1, [](const ZkResult& r) { REQUIRE(r.ok()); });
  n.data.reactor.run();
  REQUIRE(!n.member->controller().active());
  kafka::FindCoordinatorRequest request;
  request.coordinator_keys = {"g"};
  const auto response = n.call<kafka::FindCoordinatorResponse>(request);
  CHECK(response.coordinators.at(0).error_code == ErrorCode::kCoordinatorNotAvailable);
  REQUIRE(n.zk.has("/brokers/topics/__consumer_offsets"));
  CHECK(zkdata::decode_topic(n.zk.data("/brokers/topics/__consumer_offsets"))->partitions.size() == 3);
}

TEST_CASE("Metadata auto-creates an unknown topic with the broker's defaults") {
  Node n;
  kafka::MetadataRequest request;
  request.topics.emplace();
  request.topics->emplace_back().name = "auto";
  request.allow_auto_topic_creation = true;
  const auto first = n.call<kafka::MetadataResponse>(request);
  CHECK(first.topics.at(0).error_code != ErrorCode::kNone);
  const auto second = n.call<kafka::MetadataResponse>(request);
  CHECK(second.topics.at(0).error_code == ErrorCode::kNone);
  CHECK(second.topics[0].partitions.size() == 2);
}

namespace {

// Creates or replaces a topic's znode, without the checks of CreateTopics.
void store_topic(Node& n, const std::string& name, const std::vector<std::vector<BrokerId>>& replicas) {
  const std::string path = zkpath::topic(name);
  zkdata::TopicNode node;
  node.topic_id = n.zk.has(path) ? zkdata::decode_topic(n.zk.data(path))->topic_id : kafka::Uuid::random(n.rng);
  for (size_t i = 0; i < replicas.size(); ++i) node.partitions[static_cast<int32_t>(i)].replicas = replicas[i];
  if (n.zk.has(path)) {
    n.session->set(path, zkdata::encode_topic(node), -1, [](const ZkResult&) {});
  } else {
    n.session->create(path, zkdata::encode_topic(node), ZkMode::kPersistent, [](const ZkResult&) {});
  }
  n.data.reactor.run();
}

}  // namespace

TEST_CASE("the partition count of an internal topic comes from its znode, and stays until the topic is deleted") {
  for (const int8_t type : {int8_t{0}, int8_t{1}}) {
    const std::string topic(type == 0 ? kafka::kOffsetsTopic : kafka::kTransactionsTopic);
    Node n;
    const auto count = [&] { return n.data.broker->image()->coordinator_partition_count(topic); };
    store_topic(n, topic, {{7}, {7}, {7}, {9}});  // the last partition has never had a leader
    CHECK(count() == 4);
    kafka::FindCoordinatorRequest find;
    find.key_type = type;
    find.coordinator_keys = {"c"};  // its hash is 99
    CHECK(n.call<kafka::FindCoordinatorResponse>(find).coordinators.at(0).error_code ==
          ErrorCode::kCoordinatorNotAvailable);
    if (type == 0) CHECK(n.member->groups().partition_of("c") == 3);

    store_topic(n, topic, {{7}, {7}, {7}, {9}, {7}});
    CHECK(n.data.broker->image()->topic(topic)->partition_count() == 5);
    CHECK(count() == 4);
  }

  Node n;
  const std::string topic(kafka::kOffsetsTopic);
  store_topic(n, topic, {{7}, {7}});
  n.session->create(std::string(zkpath::kDeleteTopics) + "/" + topic, "", ZkMode::kPersistent, [](const ZkResult&) {});
  n.data.reactor.advance(ms(1000));
  REQUIRE(!n.zk.has(zkpath::topic(topic)));
  store_topic(n, topic, {{7}});
  CHECK(n.data.broker->image()->coordinator_partition_count(topic) == 1);
}

TEST_CASE("a controlled shutdown that cannot move a partition keeps trying for as long as Apache's") {
  Node n;
  zkdata::BrokerNode other;
  other.id = 8;
  other.endpoints = {{"PLAINTEXT", "PLAINTEXT", "other.example", 9092}};
  n.session->create(zkpath::broker(8), zkdata::encode_broker(other), ZkMode::kEphemeral, [](const ZkResult&) {});
  store_topic(n, "t", {{7, 9}});
  bool done = false;
  n.member->controlled_shutdown([&] { done = true; });
  n.data.reactor.advance(ms(9900));
  CHECK_FALSE(done);
  n.data.reactor.advance(ms(200));
  CHECK(done);
}
