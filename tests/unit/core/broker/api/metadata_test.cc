// Metadata, DescribeCluster and the metadata image. Source: KafkaApis.handleTopicMetadataRequest @ 3.4.0.
#include "core/kafka/message/metadata.h"

#include "core/broker/admin/topic_admin.h"
#include "core/kafka/message/describe_cluster.h"
#include "tests/unit/core/broker/api/data_fixture.h"

namespace kz::broker::test {
namespace {

using kafka::ErrorCode;
using kafka::MetadataRequest;
using kafka::MetadataResponse;

MetadataRequest metadata_for(std::initializer_list<const char*> names) {
  MetadataRequest request;
  for (const char* n : names) request.topics->push_back({{}, n});
  return request;
}

// Creates topics immediately, or keeps the callback in `held` if `hold` is set.
struct FakeAdmin final : TopicAdmin {
  DataFixture* fixture = nullptr;
  std::vector<std::string> asked;
  ErrorCode code = ErrorCode::kNone;
  bool create = true;
  Done held;
  bool hold = false;
  void auto_create(std::vector<std::string> topics, Done done) override {
    asked = topics;
    if (hold) {
      held = std::move(done);
      return;
    }
    if (code == ErrorCode::kNone && create) {
      for (const auto& t : topics) fixture->make_topic(t, 1, {3, 3});
    }
    done(std::vector<ErrorCode>(topics.size(), code));
  }
};

TEST_CASE("all topics: null, or empty in version 0 only") {
  DataFixture f;
  f.make_topic("b", 2);
  f.make_topic("a", 1, {8, 8});
  MetadataRequest all;
  all.topics.reset();
  for (int16_t version = 1; version <= 12; ++version) {
    const auto response = f.call<MetadataResponse>(all, version);
    REQUIRE(response.topics.size() == 2);
    CHECK(response.topics[0].name == "a");
    CHECK(response.topics[1].partitions.size() == 2);
    CHECK(response.controller_id == 7);
    REQUIRE(response.brokers.size() == 1);
    CHECK(response.brokers[0].node_id == 7);
    CHECK(response.brokers[0].host == "broker.example");
    CHECK(response.brokers[0].port == 9092);
    if (version >= 2) CHECK(response.cluster_id == "cluster-id-0123456789a");
    CHECK(response.topics[0].topic_id == (version >= 10 ? kafka::Uuid{8, 8} : kafka::Uuid{}));
  }
  CHECK(f.call<MetadataResponse>(MetadataRequest{}, 0).topics.size() == 2);
  CHECK(f.call<MetadataResponse>(MetadataRequest{}, 1).topics.empty());
}

TEST_CASE("a partition's leader, epoch, replicas and ISR") {
  DataFixture f;
  f.make_topic("t", 1, {1, 2}, {7}, 5);
  const auto response = f.call<MetadataResponse>(metadata_for({"t"}), 12);
  const auto& p = response.topics.at(0).partitions.at(0);
  CHECK(p.leader_id == 7);
  CHECK(p.leader_epoch == 5);
  CHECK(p.replica_nodes == std::vector<int32_t>{7});
  CHECK(p.isr_nodes == std::vector<int32_t>{7});
  CHECK(p.offline_replicas.empty());
  CHECK(response.topics[0].error_code == ErrorCode::kNone);
}

TEST_CASE("a dead leader, and a leader without this listener, by version") {
  DataFixture f;
  MetadataUpdate update = f.cluster();
  update.live_brokers.push_back({8, {{"INTERNAL", "PLAINTEXT", "x", 1}}, std::nullopt, 1});
  update.topics.push_back({"dead", {4, 4}, {{0, PartitionInfo{9, 0, 0, 0, {9, 7}, {7}, {}}}}});
  update.topics.push_back({"hidden", {5, 5}, {{0, PartitionInfo{8, 0, 0, 0, {8}, {8}, {}}}}});
  f.broker->apply_metadata(update);
  const auto v12 = f.call<MetadataResponse>(metadata_for({"dead", "hidden"}), 12);
  CHECK(v12.brokers.size() == 1);  // a broker without this listener is omitted
  CHECK(v12.topics[0].partitions[0].error_code == ErrorCode::kLeaderNotAvailable);
  CHECK(v12.topics[0].partitions[0].leader_id == -1);
  CHECK(v12.topics[0].partitions[0].offline_replicas == std::vector<int32_t>{9});
  CHECK(v12.topics[0].partitions[0].replica_nodes == std::vector<int32_t>{9, 7});
  CHECK(v12.topics[1].partitions[0].error_code == ErrorCode::kListenerNotFound);
  const auto v5 = f.call<MetadataResponse>(metadata_for({"hidden"}), 5);
  CHECK(v5.topics[0].partitions[0].error_code == ErrorCode::kLeaderNotAvailable);
  const auto v0 = f.call<MetadataResponse>(metadata_for({"dead"}), 0);
  CHECK(v0.topics[0].partitions[0].replica_nodes == std::vector<int32_t>{7});
}

TEST_CASE("Metadata for a partition with a suspected leader waits for the next leader") {
  DataFixture f;
  f.make_topic("t", 1);
  f.make_topic("other", 1, {2, 2});
  MetadataUpdate update = f.cluster();
  update.live_brokers.push_back({8, {{"PLAINTEXT", "PLAINTEXT", "x", 1}}, std::nullopt, 1});
  update.topics.push_back({"t", {1, 1}, {{0, PartitionInfo{8, 1, 1, 0, {7, 8}, {7, 8}, {}}}}});
  f.broker->apply_metadata(update);
  const auto leader = [](const MetadataResponse& r) { return r.topics.at(0).partitions.at(0).leader_id; };
  f.broker->replicas().suspected_leaders().on_disconnect(8, f.reactor.now().mono);
  CHECK(leader(f.call<MetadataResponse>(metadata_for({"other"}), 12)) == 7);

  SUBCASE("a new leader is elected") {
    const auto outcome = f.send(metadata_for({"t"}), 12);
    f.reactor.advance(ms(100));
    REQUIRE(outcome->pending());
    update.topics[0].partitions[0].second = {7, 2, 2, 0, {7, 8}, {7}, {}};
    f.broker->apply_metadata(update);
    f.reactor.advance(ms(5));
    CHECK(leader(f.decode<MetadataResponse>(*outcome, 12)) == 7);
  }
  SUBCASE("no leader is elected before the timeout") {
    const auto outcome = f.send(metadata_for({"t"}), 12);
    f.reactor.advance(ms(500));
    CHECK(leader(f.decode<MetadataResponse>(*outcome, 12)) == 8);
  }
  SUBCASE("the suspected leader reconnects") {
    f.broker->replicas().suspected_leaders().on_reconnect(8);
    CHECK(leader(f.call<MetadataResponse>(metadata_for({"t"}), 12)) == 8);
  }
}

TEST_CASE("a repeated Metadata request is briefly delayed in case the client noticed a leader failure first") {
  DataFixture f;
  f.make_topic("t", 1);
  MetadataUpdate update = f.cluster();
  update.live_brokers.push_back({8, {{"PLAINTEXT", "PLAINTEXT", "x", 1}}, std::nullopt, 1});
  f.broker->apply_metadata(update);
  CHECK(!f.send(metadata_for({"t"}), 12)->pending());
  f.reactor.advance(ms(900));
  CHECK(!f.send(metadata_for({"t"}), 12)->pending());
  f.reactor.advance(ms(1100));
  const auto outcome = f.send(metadata_for({"t"}), 12);
  f.reactor.advance(ms(15));
  CHECK(outcome->pending());
  f.reactor.advance(ms(5));
  CHECK(!outcome->pending());
}

TEST_CASE("without auto-creation, Metadata reports unknown topics and invalid names") {
  FakeAdmin admin;
  DataFixture f({}, &admin);
  admin.fixture = &f;
  MetadataRequest request = metadata_for({"nope", "bad/name", ""});
  request.allow_auto_topic_creation = false;
  const auto response = f.call<MetadataResponse>(request, 9);
  CHECK(response.topics[0].error_code == ErrorCode::kUnknownTopicOrPartition);
  CHECK(response.topics[1].error_code == ErrorCode::kInvalidTopicException);
  CHECK(response.topics[2].error_code == ErrorCode::kInvalidTopicException);
  CHECK(admin.asked.empty());
}

TEST_CASE("auto-created topics get LEADER_NOT_AVAILABLE even if the leader is already known") {
  FakeAdmin admin;
  DataFixture f({}, &admin);
  admin.fixture = &f;
  // Versions below 4 cannot disable auto-creation.
  const auto response = f.call<MetadataResponse>(metadata_for({"fresh", "new", "fresh"}), 1);
  CHECK(admin.asked == std::vector<std::string>{"fresh", "new"});
  REQUIRE(response.topics.size() == 2);
  for (const auto& topic : response.topics) {
    CHECK(topic.error_code == ErrorCode::kLeaderNotAvailable);
    CHECK(topic.partitions.empty());
  }
  CHECK(f.call<MetadataResponse>(metadata_for({"fresh"}), 1).topics.at(0).partitions.size() == 1);
}

TEST_CASE("auto-creation returns LEADER_NOT_AVAILABLE while in progress, and the error code if rejected") {
  FakeAdmin admin;
  DataFixture f({}, &admin);
  admin.fixture = &f;
  admin.create = false;
  CHECK(f.call<MetadataResponse>(metadata_for({"x"}), 9).topics[0].error_code == ErrorCode::kLeaderNotAvailable);
  admin.code = ErrorCode::kInvalidReplicationFactor;
  CHECK(f.call<MetadataResponse>(metadata_for({"x"}), 9).topics[0].error_code == ErrorCode::kInvalidReplicationFactor);
  admin.hold = true;
  const auto outcome = f.send(metadata_for({"x"}), 9);
  CHECK(outcome->pending());
  admin.held({ErrorCode::kTopicAlreadyExists});
  CHECK(f.decode<MetadataResponse>(*outcome, 9).topics[0].error_code == ErrorCode::kLeaderNotAvailable);
}

TEST_CASE("auto-creation times out if the controller does not respond") {
  FakeAdmin admin;
  DataFixture f({}, &admin);
  admin.fixture = &f;
  admin.hold = true;
  const auto outcome = f.send(metadata_for({"x"}), 9);
  f.reactor.advance(ms(4999));
  CHECK(outcome->pending());
  f.reactor.advance(ms(1));
  CHECK(f.decode<MetadataResponse>(*outcome, 9).topics[0].error_code == ErrorCode::kLeaderNotAvailable);
  admin.held({ErrorCode::kNone});  // too late, and harmless
}

TEST_CASE("a broker without cluster metadata does not report topics as unknown") {
  DataFixture f;
  f.broker->apply_metadata({});
  MetadataRequest request = metadata_for({"t"});
  request.allow_auto_topic_creation = false;
  const auto outcome = f.send(request, 9);
  f.reactor.advance(ms(100));
  CHECK(outcome->pending());
  f.make_topic("t", 1);
  f.reactor.advance(ms(10));
  CHECK(f.decode<MetadataResponse>(*outcome, 9).topics[0].partitions.size() == 1);
  // The wait is bounded if no controller sends metadata.
  f.broker->apply_metadata({});
  request.topics->front().name = "untold";
  const auto second = f.send(request, 9);
  f.reactor.advance(ms(4000));
  CHECK(second->pending());
  f.reactor.advance(ms(1000));
  const auto untold = f.decode<MetadataResponse>(*second, 9);
  CHECK(untold.brokers.empty());
  CHECK(untold.topics[0].error_code == ErrorCode::kLeaderNotAvailable);
}

TEST_CASE("auto.create.topics.enable=false overrides allow_auto_topic_creation") {
  FakeAdmin admin;
  DataFixture f(ConfigMap{{"auto.create.topics.enable", "false"}}, &admin);
  admin.fixture = &f;
  CHECK(f.call<MetadataResponse>(metadata_for({"x"}), 9).topics[0].error_code == ErrorCode::kUnknownTopicOrPartition);
  CHECK(admin.asked.empty());
}

TEST_CASE("topic ids work from version 12; before that a request with them is invalid") {
  DataFixture f;
  f.make_topic("t", 1, {6, 7});
  MetadataRequest request;
  request.topics->push_back({{6, 7}, std::nullopt});
  request.topics->push_back({{6, 8}, std::nullopt});
  const auto response = f.call<MetadataResponse>(request, 12);
  CHECK(response.topics[0].name == "t");
  CHECK(response.topics[0].error_code == ErrorCode::kNone);
  CHECK(response.topics[1].error_code == ErrorCode::kUnknownTopicId);
  CHECK_FALSE(response.topics[1].name.has_value());
  CHECK(f.call<MetadataResponse>(request, 10).topics[0].error_code == ErrorCode::kInvalidRequest);
}

TEST_CASE("without an authorizer all operations are authorized, and they are returned only on request") {
  DataFixture f;
  f.make_topic("t", 1);
  MetadataRequest request = metadata_for({"t"});
  CHECK(f.call<MetadataResponse>(request, 8).topics[0].topic_authorized_operations == INT32_MIN);
  request.include_topic_authorized_operations = true;
  request.include_cluster_authorized_operations = true;
  const auto response = f.call<MetadataResponse>(request, 8);
  CHECK(response.topics[0].topic_authorized_operations == 3576);  // as Kafka 3.4.0 returns
  CHECK(response.cluster_authorized_operations == 8096);
  kafka::DescribeClusterRequest cluster;
  CHECK(f.call<kafka::DescribeClusterResponse>(cluster, 0).cluster_authorized_operations == INT32_MIN);
  cluster.include_cluster_authorized_operations = true;
  const auto described = f.call<kafka::DescribeClusterResponse>(cluster, 0);
  CHECK(described.cluster_authorized_operations == 8096);
  CHECK(described.controller_id == 7);
  CHECK(described.brokers.size() == 1);
}

TEST_CASE("the metadata image is immutable, removes deleted topics and resets recreated ones") {
  MetadataUpdate one;
  one.live_brokers.push_back({1, {}, std::nullopt, 1});
  one.topics.push_back(
      {"t", {1, 1}, {{0, PartitionInfo{1, 0, 0, 0, {1}, {1}, {}}}, {1, PartitionInfo{1, 0, 0, 0, {1}, {1}, {}}}}});
  const auto first = MetadataImage().apply(one);
  REQUIRE(first->topic("t"));
  CHECK(first->topic("t")->partitions.size() == 2);
  MetadataUpdate again;
  again.topics.push_back({"t", {2, 2}, {{0, PartitionInfo{1, 0, 0, 0, {1}, {1}, {}}}}});
  const auto second = first->apply(again);
  CHECK(second->topic("t")->partitions.size() == 1);
  CHECK(second->topic(kafka::Uuid{1, 1}) == nullptr);
  CHECK(second->topic(kafka::Uuid{2, 2}) != nullptr);
  CHECK_FALSE(second->alive(1));  // the live brokers are replaced as a whole
  again.topics[0].id = {};        // from a controller with inter.broker.protocol.version 2.7
  CHECK(second->apply(again)->topic("t")->id.is_zero());
  CHECK(second->apply(again)->topic(kafka::Uuid{2, 2}) == nullptr);
  MetadataUpdate gone;
  PartitionInfo deleted;
  deleted.leader = kLeaderDuringDelete;
  gone.topics.push_back({"t", {2, 2}, {{0, deleted}}});
  const auto third = second->apply(gone);
  CHECK(third->topic("t") == nullptr);
  CHECK(third->topics().empty());
  CHECK(first->topic("t")->partitions.size() == 2);
}

}  // namespace
}  // namespace kz::broker::test
