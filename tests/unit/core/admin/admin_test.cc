// The admin library without the command line: routing, retries after lost responses, and operations.
// Source: KafkaAdminClient.java @ 3.4.0.
#include <doctest/doctest.h>

#include <boost/json.hpp>

#include "core/admin/cluster.h"
#include "core/admin/configs.h"
#include "core/admin/log_dirs.h"
#include "core/admin/partitions/broker_recovery.h"
#include "core/admin/partitions/stop_safety.h"
#include "core/admin/reassignments.h"
#include "core/admin/records.h"
#include "core/admin/topics.h"
#include "core/kafka/message/create_partitions.h"
#include "core/kafka/message/create_topics.h"
#include "core/kafka/message/delete_records.h"
#include "core/kafka/message/delete_topics.h"
#include "core/kafka/message/describe_configs.h"
#include "core/kafka/message/describe_groups.h"
#include "core/kafka/message/describe_log_dirs.h"
#include "core/kafka/message/elect_leaders.h"
#include "core/kafka/message/find_coordinator.h"
#include "core/kafka/message/list_offsets.h"
#include "core/kafka/message/list_partition_reassignments.h"
#include "tests/unit/core/client/fake_broker.h"

namespace kz::admin {
namespace {

using kafka::ErrorCode;
namespace test = client::test;

template <class T>
Task<void> deliver_result(Task<T> task, std::function<void(T)> done) {
  T result = co_await task;
  done(std::move(result));
}

// Two brokers, 0 (at "boot:9" too) and 1.
struct AdminFixture {
  test::FakeExecutor executor;
  test::FakeConnector connector{executor};
  test::FakeCluster brokers{connector};
  Rng rng{3};
  test::CapturedLog log;
  std::unique_ptr<client::KafkaClient> client;
  std::unique_ptr<Client> admin;
  std::vector<Task<void>> tasks;

  AdminFixture() {
    brokers.cluster.brokers.push_back({1, "b1", 1001, std::nullopt});
    client::KafkaClientConfig config;
    config.bootstrap = {{"boot", 9}};
    config.client_id = "me";
    config.warn_bootstrap = false;
    client = std::make_unique<client::KafkaClient>(config, connector, executor, rng);
    admin = std::make_unique<Client>(*client);
  }
  template <class T>
  void start(Task<T> task, std::type_identity_t<std::function<void(T)>> done) {
    tasks.push_back(deliver_result(std::move(task), std::move(done)));
    tasks.back().start();
  }
  // Runs an operation that must complete within two seconds of simulated time.
  template <class T>
  T run(Task<T> task) {
    std::optional<T> result;
    start(std::move(task), [&](T value) { result = std::move(value); });
    executor.advance(ms(2000));
    REQUIRE(result.has_value());
    return std::move(*result);
  }
  // The host that the last request went to.
  std::string asked() const { return connector.conn(brokers.last_request.conn).host; }

  // Creates topic "t". Each attempt gets the next of `codes`; nullopt means no response.
  AdminResult<void> create(std::vector<std::optional<ErrorCode>> codes, Duration wait) {
    auto next = codes.begin();
    brokers.on<kafka::CreateTopicsRequest, kafka::CreateTopicsResponse>(
        [&](const kafka::CreateTopicsRequest& request, int16_t) -> std::optional<kafka::CreateTopicsResponse> {
          timeouts_ms.push_back(request.timeout_ms);
          REQUIRE(next != codes.end());
          const std::optional<ErrorCode> code = *next++;
          if (!code) return std::nullopt;
          kafka::CreateTopicsResponse response;
          auto& t = response.topics.emplace_back();
          t.name = request.topics[0].name;
          t.error_code = *code;
          return response;
        });
    AdminResult<void> result;
    bool done = false;
    start(create_topic(*admin, {.name = "t"}), [&](AdminResult<void> r) {
      result = std::move(r);
      done = true;
    });
    executor.advance(wait);
    REQUIRE(done);
    CHECK(next == codes.end());
    return result;
  }
  std::vector<int32_t> timeouts_ms;
};

TEST_CASE("the controller is found, and found again when it moved") {
  AdminFixture f;
  std::vector<std::string> hosts;
  f.brokers.on<kafka::CreateTopicsRequest, kafka::CreateTopicsResponse>(
      [&](const kafka::CreateTopicsRequest&, int16_t) -> std::optional<kafka::CreateTopicsResponse> {
        hosts.push_back(f.asked());
        kafka::CreateTopicsResponse response;
        auto& t = response.topics.emplace_back();
        t.error_code = hosts.size() == 1 ? ErrorCode::kNotController : ErrorCode::kInvalidReplicationFactor;
        t.error_message = "Replication factor: 2 larger than available brokers: 1.";
        f.brokers.cluster.controller_id = 1;
        return response;
      });
  AdminResult<void> result;
  f.start(create_topic(*f.admin, {.name = "t"}), [&](AdminResult<void> r) { result = std::move(r); });
  f.executor.advance(ms(500));
  CHECK(hosts == std::vector<std::string>{"b0", "b1"});
  REQUIRE_FALSE(result);
  CHECK(result.error().code == AdminErrc::kRejected);
  CHECK(result.error().kafka_error == ErrorCode::kInvalidReplicationFactor);
  CHECK(result.error().message == "Replication factor: 2 larger than available brokers: 1.");
}

TEST_CASE("the admin client refreshes metadata until a dead controller is replaced") {
  AdminFixture f;
  f.connector.refuse = [](const std::string& host, uint16_t) { return host == "b0"; };
  std::vector<std::string> hosts;
  f.brokers.on<kafka::CreateTopicsRequest, kafka::CreateTopicsResponse>([&](const auto&, int16_t) {
    hosts.push_back(f.asked());
    kafka::CreateTopicsResponse response;
    response.topics.emplace_back();
    return response;
  });
  std::optional<AdminResult<void>> result;
  f.start(create_topic(*f.admin, {.name = "t"}), [&](AdminResult<void> r) { result = std::move(r); });
  f.executor.advance(ms(2000));
  CHECK_FALSE(result);
  f.brokers.cluster.controller_id = 1;
  f.executor.advance(ms(3000));
  REQUIRE(result);
  CHECK(result->has_value());
  CHECK(hosts == std::vector<std::string>{"b1"});
}

TEST_CASE("without a reachable broker a call times out after a minute with Java's message") {
  AdminFixture f;
  f.connector.refuse = [](auto&&...) { return true; };
  std::string message;
  f.start(list_topics(*f.admin), [&](auto r) { message = r.error().message; });
  f.executor.advance(ms(59000));
  CHECK(message.empty());
  f.executor.advance(ms(2000));
  CHECK(message == "Timed out waiting for a node assignment. Call: listTopics");
}

TEST_CASE("a pending call is explained, and can be given up with its cause") {
  AdminFixture f;
  f.connector.refuse = [](auto&&...) { return true; };
  std::optional<AdminError> error;
  f.start(list_topics(*f.admin), [&](auto r) { error = r.error(); });
  f.executor.advance(ms(1000));
  CHECK(f.client->waits(ms(2000)).empty());
  f.executor.advance(ms(1000));
  const auto waits = f.client->waits(ms(2000));
  REQUIRE(waits.size() == 1);
  const client::Stall stall = f.client->explain(waits[0]);
  CHECK(stall.failure_text() ==
        "gave up after 2s waiting for the response to Metadata: nothing is listening at boot:9");
  CHECK(stall.hopeless);
  waits[0].give_up(stall);
  f.executor.advance(ms(60000));
  REQUIRE(error);
  CHECK(error->details().stall.value().cause == stall.cause);
  CHECK(f.client->waits({}).empty());
}

TEST_CASE("a broker that is down is worth waiting for, unless no advertised address works") {
  AdminFixture f;
  bool all = false;
  SUBCASE("one broker") {}
  SUBCASE("all brokers") { all = true; }
  f.connector.refuse = [&](const std::string& host, auto) { return all ? host != "boot" : host == "b1"; };
  f.start(describe_log_dirs(*f.admin, {.brokers = {1}}), [](auto) {});
  client::Stall stall;
  for (int polls = 0; polls < 3; ++polls) {
    f.executor.advance(ms(1000));
    stall = f.client->explain(f.client->waits({}).at(0));
  }
  CHECK(stall.cause == "nothing is listening at b1:1001 (advertised by broker 1)");
  CHECK(stall.hopeless == all);
}

TEST_CASE("the client waits longer than the request's timeout, so it receives the broker's timeout error") {
  AdminFixture f;
  f.brokers.on<kafka::CreateTopicsRequest, kafka::CreateTopicsResponse>(
      [&](const kafka::CreateTopicsRequest& request, int16_t version) -> std::optional<kafka::CreateTopicsResponse> {
        f.timeouts_ms.push_back(request.timeout_ms);
        const auto asked = f.brokers.last_request;
        f.executor.after(ms(request.timeout_ms + 100), [&f, asked, version] {
          kafka::CreateTopicsResponse late;
          late.topics.emplace_back().error_code = ErrorCode::kRequestTimedOut;
          f.brokers.reply(asked.conn, asked.id, version, late);
        });
        return std::nullopt;
      });
  AdminResult<void> result;
  f.start(create_topic(*f.admin, {.name = "t"}), [&](AdminResult<void> r) { result = std::move(r); });
  f.executor.advance(ms(31000));
  REQUIRE_FALSE(result);
  CHECK(result.error().code == AdminErrc::kTimeout);
  CHECK(result.error().message == "The request timed out.");
  CHECK(f.timeouts_ms == std::vector<int32_t>{30000});
}

TEST_CASE("a retry allows for an earlier attempt having succeeded") {
  AdminFixture f;
  SUBCASE("create: TOPIC_ALREADY_EXISTS after a lost response is reported as a timeout") {
    const auto result = f.create({std::nullopt, ErrorCode::kTopicAlreadyExists}, ms(36000));
    REQUIRE_FALSE(result);
    CHECK(result.error().message == "The request timed out.");
    // The retry gets the remainder of the one-minute timeout.
    REQUIRE(f.timeouts_ms.size() == 2);
    CHECK(f.timeouts_ms[1] < 25000);
  }
  SUBCASE("create: the retry succeeds") { CHECK(f.create({std::nullopt, ErrorCode::kNone}, ms(36000))); }
  SUBCASE("create: TOPIC_ALREADY_EXISTS on the first attempt is reported immediately") {
    const auto result = f.create({ErrorCode::kTopicAlreadyExists}, ms(100));
    REQUIRE_FALSE(result);
    CHECK(result.error().kafka_error == ErrorCode::kTopicAlreadyExists);
  }
  SUBCASE("delete: an unknown topic on a retry is a success") {
    int tries = 0;
    f.brokers.on<kafka::DeleteTopicsRequest, kafka::DeleteTopicsResponse>(
        [&](const auto&, int16_t) -> std::optional<kafka::DeleteTopicsResponse> {
          if (++tries == 1) {
            f.executor.post([&f, conn = f.brokers.last_request.conn] { f.connector.drop(conn); });
            return std::nullopt;
          }
          kafka::DeleteTopicsResponse response;
          response.responses.emplace_back().error_code = ErrorCode::kUnknownTopicOrPartition;
          return response;
        });
    std::optional<AdminResult<void>> result;
    f.start(delete_topics(*f.admin, {"t"}), [&](AdminResult<void> r) { result = std::move(r); });
    f.executor.advance(ms(500));
    CHECK(tries == 2);
    REQUIRE(result);
    CHECK(result->has_value());
  }
}

TEST_CASE("requests reach a group's coordinator, a partition's leader and a named broker") {
  AdminFixture f;
  f.brokers.add_topic("t", 1, 1);
  std::vector<std::string> hosts;
  const auto groups = [](int16_t) {
    kafka::DescribeGroupsRequest request;
    request.groups = {"g"};
    return request;
  };
  BrokerId coordinator = 0;
  f.brokers.on<kafka::FindCoordinatorRequest, kafka::FindCoordinatorResponse>([&](const auto& request, int16_t) {
    kafka::FindCoordinatorResponse response;
    auto& c = response.coordinators.emplace_back();
    c.key = request.coordinator_keys[0];
    c.node_id = coordinator;
    return response;
  });
  f.brokers.on<kafka::DescribeGroupsRequest, kafka::DescribeGroupsResponse>([&](const auto&, int16_t) {
    hosts.push_back(f.asked());
    kafka::DescribeGroupsResponse response;
    response.groups.emplace_back().error_code = hosts.size() == 1 ? ErrorCode::kNotCoordinator : ErrorCode::kNone;
    coordinator = 1;
    return response;
  });
  f.brokers.on<kafka::DeleteRecordsRequest, kafka::DeleteRecordsResponse>([&](const auto&, int16_t) {
    hosts.push_back(f.asked());
    return kafka::DeleteRecordsResponse{};
  });
  int completed = 0;
  f.admin->calls().send<kafka::DescribeGroupsRequest, kafka::DescribeGroupsResponse>(
      "describeConsumerGroups", Route::group("g"), 0, groups, [&](auto r) { completed += r.has_value() ? 1 : 0; });
  f.executor.advance(ms(1000));
  CHECK(completed == 1);
  CHECK(hosts == std::vector<std::string>{"b0", "b1"});

  const auto records = [](int16_t) { return kafka::DeleteRecordsRequest{}; };
  for (const Route& route : {Route::leader_of({"t", 0}), Route::to_broker(0)}) {
    f.admin->calls().send<kafka::DeleteRecordsRequest, kafka::DeleteRecordsResponse>(
        "deleteRecords", route, 0, records, [&](auto r) { completed += r.has_value() ? 1 : 0; });
    f.executor.advance(ms(1000));
  }
  CHECK(completed == 3);
  CHECK(hosts == std::vector<std::string>{"b0", "b1", "b1", "b0"});

  hosts.clear();
  std::vector<BrokerId> answered;
  f.admin->calls().send_all("deleteRecords", 0,
                            AnyRequest::of<kafka::DeleteRecordsRequest, kafka::DeleteRecordsResponse>(records),
                            [&](auto all) {
                              REQUIRE(all);
                              for (const auto& [id, received] : *all) {
                                if (received) answered.push_back(id);
                              }
                            });
  f.executor.advance(ms(1000));
  CHECK(answered == std::vector<BrokerId>{0, 1});
  CHECK(hosts.size() == 2);
}

TEST_CASE("a call can send a different request to each broker, and each response names its broker") {
  AdminFixture f;
  std::map<std::string, std::string> asked;  // the topic by host
  f.brokers.on<kafka::DeleteRecordsRequest, kafka::DeleteRecordsResponse>([&](const auto& request, int16_t) {
    asked[f.asked()] = request.topics[0].name;
    return kafka::DeleteRecordsResponse{};
  });
  const auto maker = [](std::string topic) {
    return AnyRequest::of<kafka::DeleteRecordsRequest, kafka::DeleteRecordsResponse>([topic](int16_t) {
      kafka::DeleteRecordsRequest request;
      request.topics.emplace_back().name = topic;
      return request;
    });
  };
  std::vector<BrokerId> answered;
  f.admin->calls().send_each("deleteRecords", 0, {{0, maker("a")}, {1, maker("b")}}, [&](auto all) {
    REQUIRE(all);
    for (const auto& [id, received] : *all) answered.push_back(received ? received->broker : -1);
  });
  f.executor.advance(ms(1000));
  CHECK(answered == std::vector<BrokerId>{0, 1});
  CHECK(asked == std::map<std::string, std::string>{{"b0", "a"}, {"b1", "b"}});
}

template <class T>
std::string json_text(const T& result) {
  return boost::json::serialize(boost::json::value_from(result));
}

TEST_CASE("describe_cluster returns the controller and the brokers") {
  AdminFixture f;
  const auto cluster = f.run(describe_cluster(*f.admin));
  REQUIRE(cluster);
  CHECK(json_text(*cluster) == R"({"cluster_id":"c","controller":0,"brokers":[0,1]})");
}

TEST_CASE("select_topics filters by pattern and rejects an invalid one") {
  AdminFixture f;
  for (const char* name : {"a1", "a2", "b"}) f.brokers.add_topic(name, 1);
  const auto topics = f.run(select_topics(*f.admin, {.pattern = "a.*"}));
  REQUIRE(topics);
  CHECK(topic_names(*topics) == std::vector<std::string>{"a1", "a2"});
  CHECK(f.run(select_topics(*f.admin, {.pattern = "*"})).error().code == AdminErrc::kInvalidPattern);
  CHECK(f.run(verify_partitions(*f.admin, {{"b", 1}})).error().code == AdminErrc::kNotFound);
}

TEST_CASE("an unsupported API is named in the error, and topic details work without reassignments") {
  AdminFixture f;
  f.brokers.add_topic("t", 1);
  f.brokers.on<kafka::DescribeConfigsRequest, kafka::DescribeConfigsResponse>([](const auto& request, int16_t) {
    kafka::DescribeConfigsResponse response;
    auto& result = response.results.emplace_back();
    result.resource_name = request.resources[0].resource_name;
    result.configs.push_back({.name = "min.insync.replicas", .value = "1", .config_source = 5});
    result.configs.push_back({.name = "retention.ms", .value = "5", .config_source = 1});
    return response;
  });
  const auto reassignments = f.run(list_reassignments(*f.admin));
  REQUIRE_FALSE(reassignments);
  CHECK(reassignments.error().code == AdminErrc::kUnsupportedApi);
  CHECK(reassignments.error().details().api == "LIST_PARTITION_REASSIGNMENTS");

  const auto details = f.run(describe_topic_details(*f.admin, *f.run(list_topics(*f.admin))));
  REQUIRE(details);
  const TopicDescription& topic = details->topics.at(0);
  CHECK(topic.min_isr == 1);
  CHECK(json_text(PartitionRow{topic, 0}) ==
        R"({"topic":"t","partition":0,"leader":0,"replicas":[0],"isr":[0],"adding":[],"removing":[],)"
        R"("topic_id":"AAAAAAAAAAAAAAAAAAAAAA","configs":{"retention.ms":"5"}})");
}

TEST_CASE("adding partitions: the plan skips existing partitions, and a partial failure names the topics") {
  AdminFixture f;
  f.brokers.add_topic("a", 1);
  f.brokers.add_topic("b", 2);
  const auto plan = f.run(plan_add_partitions(*f.admin, {{"a", "b"}, 3, {{0, {0}}, {1, {1}}, {2, {0}}}}));
  REQUIRE(plan);
  CHECK(plan->at(0).assignment == std::vector<std::vector<BrokerId>>{{1}, {0}});
  CHECK(plan->at(1).assignment->size() == 1);

  f.brokers.on<kafka::CreatePartitionsRequest, kafka::CreatePartitionsResponse>([](const auto& request, int16_t) {
    kafka::CreatePartitionsResponse response;
    for (const auto& topic : request.topics) response.results.emplace_back().name = topic.name;
    response.results.back().error_code = ErrorCode::kTopicAuthorizationFailed;
    return response;
  });
  const auto applied = f.run(add_partitions(*f.admin, *plan));
  REQUIRE_FALSE(applied);
  CHECK(applied.error().code == AdminErrc::kAuthorization);
  CHECK(applied.error().details().failed_topics == std::vector<std::string>{"b"});
  CHECK(applied.error().details().changed_topics == std::vector<std::string>{"a"});
  CHECK(f.run(validate_add_partitions(*f.admin, *plan)).error().details().changed_topics.empty());
}

TEST_CASE("list_offsets follows a moved leader and fails only the missing partition") {
  AdminFixture f;
  f.brokers.add_topic("t", 1, 0);
  std::vector<std::string> hosts;
  f.brokers.on<kafka::ListOffsetsRequest, kafka::ListOffsetsResponse>([&](const auto&, int16_t) {
    hosts.push_back(f.asked());
    f.brokers.cluster.topics[0].partitions[0].leader_id = 1;
    kafka::ListOffsetsResponse response;
    auto& partition = topic_entry(response.topics, "t").partitions.emplace_back();
    partition.error_code = hosts.size() == 1 ? ErrorCode::kNotLeaderOrFollower : ErrorCode::kNone;
    partition.offset = 42;
    return response;
  });
  const auto offsets = f.run(list_offsets(*f.admin, {.partitions = {{"t", 0}, {"missing", 0}}}));
  CHECK(hosts == std::vector<std::string>{"b0", "b1"});
  CHECK(offsets.at({"t", 0}).value_or(-1) == 42);
  CHECK(offsets.at({"missing", 0}).error().code == AdminErrc::kNotFound);
}

TEST_CASE("reassignment_progress does not wait for an offline broker") {
  AdminFixture f;
  f.brokers.on<kafka::DescribeLogDirsRequest, kafka::DescribeLogDirsResponse>([&](const auto&, int16_t) {
    kafka::DescribeLogDirsResponse response;
    auto& replica = topic_entry(response.results.emplace_back().topics, "t").partitions.emplace_back();
    replica.partition_size = f.asked() == "b1" ? 50 : 200;
    return response;
  });
  Reassignments moves;
  moves[{"t", 0}] = {.replicas = {1, 0, 2}, .adding = {1}, .removing = {2}};
  CHECK(f.run(reassignment_progress(*f.admin, moves)).at({"t", 0}) == 25);
}

// A DescribeLogDirs response with partition 0 of one topic.
kafka::DescribeLogDirsResponse log_dir_with(const std::string& topic, int64_t size_bytes) {
  kafka::DescribeLogDirsResponse response;
  auto& logs = response.results.emplace_back().topics.emplace_back();
  logs.name = topic;
  logs.partitions.emplace_back().partition_size = size_bytes;
  return response;
}

TEST_CASE_FIXTURE(AdminFixture, "a recovery check measures the lag, requests the election and compares all brokers") {
  brokers.add_topic("t", 1);
  brokers.cluster.topics[0].partitions[0].replica_nodes = {1, 0};
  const kafka::MetadataResponse stale = brokers.cluster;
  bool broker_1_is_stale = false;
  connector.on_send = [&, respond = connector.on_send](ConnId conn, const Slice& frame) {
    const kafka::MetadataResponse current = brokers.cluster;
    if (!broker_1_is_stale || connector.conn(conn).host != "b1") return respond(conn, frame);
    brokers.cluster = stale;
    respond(conn, frame);
    brokers.cluster = current;
  };
  brokers.on<kafka::DescribeLogDirsRequest, kafka::DescribeLogDirsResponse>(
      [&](const auto&, int16_t) { return log_dir_with("t", asked() == "b1" ? 300 : 1000); });
  brokers.on<kafka::ElectLeadersRequest, kafka::ElectLeadersResponse>([&](const auto& request, int16_t) {
    CHECK(request.topic_partitions->at(0).topic == "t");
    brokers.cluster.topics[0].partitions[0].leader_id = 1;
    return kafka::ElectLeadersResponse();
  });
  const auto check = [&] { return run(check_broker_recovery(*admin, {.broker = 1})).value(); };

  CHECK(check().total_bytes_behind() == 700);
  brokers.cluster.topics[0].partitions[0].isr_nodes = {0, 1};
  CHECK(run(check_broker_recovery(*admin, {.broker = 1, .restore_leadership = false})).value().done());
  CHECK(check().stage == RecoveryStage::kElection);
  broker_1_is_stale = true;
  CHECK(check().stale_brokers == std::vector<BrokerId>{1});
  broker_1_is_stale = false;
  CHECK(check().done());

  connector.on_send = [](ConnId, const Slice&) {};
  std::optional<AdminResult<RecoveryStatus>> unanswered;
  start(check_broker_recovery(*admin, {.broker = 1}),
        [&](AdminResult<RecoveryStatus> r) { unanswered = std::move(r); });
  executor.advance(ms(kBrokerProbeTimeoutMs + 500));
  CHECK(unanswered.value().value().stage == RecoveryStage::kController);
}

TEST_CASE_FIXTURE(AdminFixture, "a broker is not reported as safe to stop if the user cannot see one of its topics") {
  brokers.on<kafka::ListPartitionReassignmentsRequest, kafka::ListPartitionReassignmentsResponse>(
      [](const auto&, int16_t) { return kafka::ListPartitionReassignmentsResponse(); });
  brokers.on<kafka::DescribeLogDirsRequest, kafka::DescribeLogDirsResponse>([&](const auto&, int16_t) {
    brokers.add_topic("hidden", 0);  // only a request by name mentions it
    brokers.cluster.topics[0].error_code = ErrorCode::kTopicAuthorizationFailed;
    return log_dir_with("hidden", 0);
  });
  const auto safety = run(check_stop_safety(*admin, {.broker = 1}));
  REQUIRE(!safety);
  CHECK(safety.error().message == "not authorized to describe topic hidden");
}

}  // namespace
}  // namespace kz::admin
