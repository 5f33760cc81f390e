// Admin requests against a single broker: configs, ACLs, SASL, quotas, reassignments and transactions. A change must be
// visible by the time its response arrives.
#include "core/base/log_levels.h"
#include "tests/unit/core/broker/member_node.h"

using namespace kz;
using namespace kz::broker;
using namespace kz::broker::test;

namespace {

// Runs the broker only until it responds, leaving any later work pending.
template <class Res, class Req>
Res call_until_response(Node& n, const Req& request, int16_t version = served_max_version<Req>()) {
  const auto outcome = n.data.send(request, version);
  while (outcome->pending()) REQUIRE(n.data.reactor.step());
  return DataFixture::decode<Res>(*outcome, version);
}

std::string described(Node& n, int8_t type, const std::string& name, const std::string& key) {
  kafka::DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = type;
  resource.resource_name = name;
  resource.configuration_keys->push_back(key);
  const auto response = call_until_response<kafka::DescribeConfigsResponse>(n, request);
  return response.results.at(0).configs.empty() ? "<none>" : text(response.results[0].configs[0].value);
}

kafka::IncrementalAlterConfigsRequest alteration(int8_t type, const std::string& name, const std::string& key,
                                                 std::optional<std::string> value) {
  kafka::IncrementalAlterConfigsRequest request;
  const int8_t operation = value ? 0 : 1;
  request.resources.push_back({type, name, {{key, operation, std::move(value)}}});
  return request;
}

}  // namespace

TEST_CASE("a topic's configuration is known to brokers without a replica of it") {
  Node n;
  const auto store = [&](const std::string& json) {
    n.session->create(zkpath::config("topics", "far"), json, ZkMode::kPersistent, [](const ZkResult&) {});
    n.data.reactor.run();
  };
  MetadataUpdate update = n.data.cluster();
  update.topics.push_back({"far", {1, 1}, {{0, PartitionInfo{9, 0, 0, 0, {9}, {9}, {}}}}});
  n.data.broker->apply_metadata(update);
  CHECK(described(n, 2, "far", "retention.ms") == "604800000");
  store(R"({"version":1,"config":{"retention.ms":"1000"}})");
  CHECK(described(n, 2, "far", "retention.ms") == "1000");
}

TEST_CASE("a broker that cannot re-register applies a config change only if the cluster id matches") {
  Node n;
  n.create("t");
  std::string expected = "1000", cluster = n.data.broker->cluster_id();
  SUBCASE("same cluster id") {
    n.session->remove(zkpath::broker(7), -1, [](const ZkResult&) {});
    n.session->create(zkpath::broker(7), "{}", ZkMode::kPersistent, [](const ZkResult&) {});
  }
  SUBCASE("different cluster id") {
    cluster = "another";
    expected = "604800000";
  }
  n.session->set(zkpath::kClusterId, zkdata::encode_cluster_id(cluster), -1, [](const ZkResult&) {});
  n.data.reactor.run();
  n.session->expire();
  n.data.reactor.run();
  n.call<kafka::IncrementalAlterConfigsResponse>(alteration(2, "t", "retention.ms", "1000"));
  CHECK(described(n, 2, "t", "retention.ms") == expected);
}

TEST_CASE("a topic does not inherit the config of a deleted topic with the same name") {
  Node n;
  n.create("t", 1, 1, {{"retention.ms", "1000"}});
  kafka::DeleteTopicsRequest gone;
  gone.timeout_ms = 1000;
  gone.topics.push_back({"t", {}});
  CHECK(n.call<kafka::DeleteTopicsResponse>(gone).responses.at(0).error_code == ErrorCode::kNone);
  // Create the topic by hand, without a config znode.
  zkdata::TopicNode node;
  node.partitions[0].replicas = {7};
  n.session->create(zkpath::topic("t"), zkdata::encode_topic(node), ZkMode::kPersistent, [](const ZkResult&) {});
  n.data.reactor.run();
  CHECK(described(n, 2, "t", "retention.ms") == "604800000");
  CHECK(n.data.store.log("t", 0).config().retention_ms == 604800000);
}

TEST_CASE("an altered config is visible when the response arrives") {
  Node n;
  n.create("t");
  for (int i = 1; i <= 20; ++i) {
    const std::string value = std::to_string(i * 1000);
    const auto done =
        call_until_response<kafka::IncrementalAlterConfigsResponse>(n, alteration(2, "t", "retention.ms", value));
    CHECK(done.responses.at(0).error_code == ErrorCode::kNone);
    CHECK(described(n, 2, "t", "retention.ms") == value);
    CHECK(n.data.store.log("t", 0).config().retention_ms == i * 1000);
  }
  kafka::AlterConfigsRequest replace;
  replace.resources.push_back({2, "t", {{"segment.bytes", "5000"}}});
  call_until_response<kafka::AlterConfigsResponse>(n, replace);
  CHECK(described(n, 2, "t", "segment.bytes") == "5000");
  CHECK(described(n, 2, "t", "retention.ms") == "604800000");
  call_until_response<kafka::IncrementalAlterConfigsResponse>(n, alteration(4, "", "log.retention.ms", "7"));
  CHECK(described(n, 4, "7", "log.retention.ms") == "7");
}

TEST_CASE("CreateTopics, CreatePartitions and DeleteTopics are visible when the response arrives") {
  Node n;
  const auto partitions = [&] {
    kafka::MetadataRequest request;
    request.topics.emplace();
    request.topics->emplace_back().name = "t";
    request.allow_auto_topic_creation = false;
    const auto response = call_until_response<kafka::MetadataResponse>(n, request);
    for (const auto& p : response.topics.at(0).partitions) CHECK(p.error_code == ErrorCode::kNone);
    return response.topics[0].partitions.size();
  };
  kafka::CreateTopicsRequest create;
  create.timeout_ms = 1000;
  auto& topic = create.topics.emplace_back();
  topic.name = "t";
  topic.num_partitions = 3;
  topic.replication_factor = 1;
  topic.configs.push_back({"retention.ms", "5"});
  CHECK(call_until_response<kafka::CreateTopicsResponse>(n, create).topics.at(0).error_code == ErrorCode::kNone);
  CHECK(partitions() == 3);
  CHECK(described(n, 2, "t", "retention.ms") == "5");
  kafka::CreatePartitionsRequest grow;
  grow.timeout_ms = 1000;
  grow.topics.push_back({"t", 5, std::nullopt});
  CHECK(call_until_response<kafka::CreatePartitionsResponse>(n, grow).results.at(0).error_code == ErrorCode::kNone);
  CHECK(partitions() == 5);
  kafka::DeleteTopicsRequest drop;
  drop.timeout_ms = 1000;
  drop.topics.push_back({"t", {}});
  CHECK(call_until_response<kafka::DeleteTopicsResponse>(n, drop).responses.at(0).error_code == ErrorCode::kNone);
  CHECK(partitions() == 0);
  CHECK(described(n, 2, "t", "retention.ms") == "<none>");
}

TEST_CASE("logger levels can be changed at runtime") {
  Node n;
  const log::Logger noisy("kafka.log.LogLoader");
  static int lines;
  lines = 0;
  log::set_sink([](const log::Line& line) { lines += line.logger == "kafka.log.LogLoader" ? 1 : 0; });
  const auto set = [&](const std::string& logger, std::optional<std::string> level) {
    const auto response = n.call<kafka::IncrementalAlterConfigsResponse>(alteration(8, "7", logger, std::move(level)));
    return std::pair(response.responses.at(0).error_code, text(response.responses[0].error_message));
  };
  noisy.info("heard");
  noisy.debug("not heard");
  CHECK(lines == 1);
  CHECK(set("kafka.log.LogLoader", "DEBUG").first == ErrorCode::kNone);
  CHECK(described(n, 8, "7", "kafka.log.LogLoader") == "DEBUG");
  CHECK(described(n, 8, "7", "root") == "INFO");
  noisy.debug("heard");
  CHECK(lines == 2);
  CHECK(set("kafka.log.LogLoader", "ERROR").first == ErrorCode::kNone);
  noisy.info("not heard");
  CHECK(lines == 2);
  CHECK(set("kafka.log.LogLoader", std::nullopt).first == ErrorCode::kNone);
  CHECK(described(n, 8, "7", "kafka.log.LogLoader") == "INFO");
  noisy.info("heard");
  CHECK(lines == 3);
  log::set_sink(nullptr);
  CHECK(set("kafka.no", "INFO") ==
        std::pair(ErrorCode::kInvalidConfig, std::string("Logger kafka.no does not exist!")));
  CHECK(set("root", "LOUD").first == ErrorCode::kInvalidConfig);
  CHECK(set("root", std::nullopt).second == "Removing the log level of the root logger is not allowed");
}

TEST_CASE("ACL, SASL and delegation token requests fail when security is disabled") {
  Node n;
  CHECK(n.call<kafka::DescribeAclsResponse>(kafka::DescribeAclsRequest{}).error_code == ErrorCode::kSecurityDisabled);
  kafka::CreateAclsRequest create;
  create.creations.resize(2);
  const auto created = n.call<kafka::CreateAclsResponse>(create);
  REQUIRE(created.results.size() == 2);
  CHECK(created.results[1].error_code == ErrorCode::kSecurityDisabled);
  kafka::DeleteAclsRequest remove;
  remove.filters.resize(1);
  CHECK(n.call<kafka::DeleteAclsResponse>(remove).filter_results.at(0).error_code == ErrorCode::kSecurityDisabled);
  CHECK(n.call<kafka::SaslHandshakeResponse>(kafka::SaslHandshakeRequest{"PLAIN"}).error_code ==
        ErrorCode::kIllegalSaslState);
  CHECK(n.call<kafka::SaslAuthenticateResponse>(kafka::SaslAuthenticateRequest{}).error_code ==
        ErrorCode::kIllegalSaslState);
  CHECK(n.call<kafka::CreateDelegationTokenResponse>(kafka::CreateDelegationTokenRequest{}).error_code ==
        ErrorCode::kDelegationTokenRequestNotAllowed);
  CHECK(n.call<kafka::DescribeDelegationTokenResponse>(kafka::DescribeDelegationTokenRequest{}).error_code ==
        ErrorCode::kDelegationTokenRequestNotAllowed);
}

TEST_CASE("quotas and SCRAM credentials are described as stored in ZooKeeper") {
  Node n;
  const auto describe_quotas = [&](std::vector<kafka::DescribeClientQuotasRequest::ComponentData> components,
                                   bool strict) {
    return n.call<kafka::DescribeClientQuotasResponse>(
        kafka::DescribeClientQuotasRequest{std::move(components), strict});
  };
  CHECK(describe_quotas({}, false).entries->empty());
  // The znodes that Apache's kafka-configs writes.
  const auto store = [&](const std::string& path, const ConfigMap& config) {
    n.session->create("/config/" + path, zkdata::encode_config(config), ZkMode::kPersistent, [](const ZkResult&) {});
    n.data.reactor.run();
  };
  store("users/alice%40x",
        {{"producer_byte_rate", "1024.5"}, {"SCRAM-SHA-256", "salt=a,stored_key=b,server_key=c,iterations=8192"}});
  store("users/alice%40x/clients", {});
  store("users/alice%40x/clients/app", {{"request_percentage", "50"}});
  store("users/<default>", {{"consumer_byte_rate", "7"}});
  store("ips/10.0.0.1", {{"connection_creation_rate", "3"}});
  CHECK(describe_quotas({}, false).entries->size() == 4);
  const auto alice = describe_quotas({{"user", 0, "alice@x"}}, true);
  REQUIRE(alice.entries->size() == 1);
  CHECK(alice.entries->at(0).values.at(0).key == "producer_byte_rate");
  CHECK(alice.entries->at(0).values[0].value == 1024.5);
  CHECK(describe_quotas({{"user", 0, "alice@x"}}, false).entries->size() == 2);
  const auto anybody = describe_quotas({{"user", 1, std::nullopt}}, true);
  REQUIRE(anybody.entries->size() == 1);
  CHECK_FALSE(anybody.entries->at(0).entity.at(0).entity_name.has_value());
  CHECK(describe_quotas({{"ip", 2, std::nullopt}}, true).entries->size() == 1);
  CHECK(describe_quotas({{"ip", 2, std::nullopt}, {"user", 2, std::nullopt}}, true).error_code ==
        ErrorCode::kInvalidRequest);
  CHECK(text(describe_quotas({{"planet", 2, std::nullopt}}, true).error_message) ==
        "Custom entity type 'planet' not supported");

  kafka::DescribeUserScramCredentialsRequest users;
  const auto all = n.call<kafka::DescribeUserScramCredentialsResponse>(users);
  REQUIRE(all.results.size() == 1);
  CHECK(all.results[0].user == "alice@x");
  CHECK(all.results[0].credential_infos.at(0).mechanism == 1);
  CHECK(all.results[0].credential_infos[0].iterations == 8192);
  users.users->push_back({"bob"});
  CHECK(n.call<kafka::DescribeUserScramCredentialsResponse>(users).results.at(0).error_code ==
        ErrorCode::kResourceNotFound);
}

TEST_CASE("reassigning a replica to its current broker or log directory succeeds; invalid targets fail") {
  Node n;
  n.create("t");
  const auto reassign = [&](const std::string& topic, std::optional<std::vector<int32_t>> replicas) {
    kafka::AlterPartitionReassignmentsRequest request;
    request.topics.push_back({topic, {{0, std::move(replicas)}}});
    const auto response = n.call<kafka::AlterPartitionReassignmentsResponse>(request);
    return response.responses.at(0).partitions.at(0);
  };
  CHECK(reassign("t", std::vector<int32_t>{7}).error_code == ErrorCode::kNone);
  CHECK(reassign("t", std::nullopt).error_code == ErrorCode::kNoReassignmentInProgress);
  CHECK(text(reassign("t", std::vector<int32_t>{9}).error_message) ==
        "Replica assignment has brokers that are not alive. Replica list: ArrayBuffer(9), live broker list: Set(7)");
  CHECK(reassign("t", std::vector<int32_t>{}).error_code == ErrorCode::kInvalidReplicaAssignment);
  CHECK(reassign("nope", std::vector<int32_t>{7}).error_code == ErrorCode::kUnknownTopicOrPartition);
  CHECK(n.call<kafka::ListPartitionReassignmentsResponse>(kafka::ListPartitionReassignmentsRequest{}).topics.empty());

  const auto move = [&](const std::string& dir, const std::string& topic) {
    kafka::AlterReplicaLogDirsRequest request;
    request.dirs.push_back({dir, {{topic, {0}}}});
    return n.call<kafka::AlterReplicaLogDirsResponse>(request).results.at(0).partitions.at(0).error_code;
  };
  CHECK(move("/data", "t") == ErrorCode::kNone);
  CHECK(move("/nowhere", "t") == ErrorCode::kLogDirNotFound);
  CHECK(move("/bad", "t") == ErrorCode::kKafkaStorageError);
  CHECK(move("/data", "nope") == ErrorCode::kUnknownTopicOrPartition);
}

TEST_CASE("ListTransactions and DescribeTransactions on a broker without transactions") {
  Node n;
  kafka::ListTransactionsRequest list;
  list.state_filters = {"Ongoing", "Lost"};
  const auto none = n.call<kafka::ListTransactionsResponse>(list);
  CHECK(none.error_code == ErrorCode::kNone);
  CHECK(none.transaction_states.empty());
  CHECK(none.unknown_state_filters == std::vector<std::string>{"Lost"});
  kafka::DescribeTransactionsRequest describe;
  describe.transactional_ids = {"x", ""};
  const auto described = n.call<kafka::DescribeTransactionsResponse>(describe);
  CHECK(described.transaction_states.at(0).error_code == ErrorCode::kNotCoordinator);
  CHECK(described.transaction_states.at(1).error_code == ErrorCode::kInvalidRequest);
}
