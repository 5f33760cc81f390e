// LeaderAndIsr, UpdateMetadata and StopReplica requests from a remote controller: fencing and validation.
#include "core/broker/control_request_handler.h"

#include "tests/unit/core/broker/member_node.h"

using namespace kz;
using namespace kz::broker;
using namespace kz::broker::test;

namespace {

constexpr BrokerId kSelf = DataFixture::kSelf;

// Builds a request from the next controller, which runs on another broker.
kafka::LeaderAndIsrRequest lead(const std::string& topic, int32_t partition, LeaderEpoch epoch = 0) {
  kafka::LeaderAndIsrRequest request;
  request.controller_id = 9;
  request.controller_epoch = 2;
  auto& state = request.topic_states.emplace_back(topic, kafka::Uuid{5, 6}).partition_states.emplace_back();
  state.partition_index = partition;
  state.leader = kSelf;
  state.leader_epoch = epoch;
  state.isr = state.replicas = {kSelf};
  state.is_new = true;
  return request;
}

kafka::UpdateMetadataRequest metadata(const std::string& topic, BrokerId leader) {
  kafka::UpdateMetadataRequest request;
  request.controller_id = 9;
  request.controller_epoch = 2;
  auto& broker = request.live_brokers.emplace_back();
  broker.id = kSelf;
  broker.endpoints.push_back({9092, "broker.example", "PLAINTEXT", 0});
  auto& state = request.topic_states.emplace_back(topic, kafka::Uuid{5, 6}).partition_states.emplace_back();
  state.leader = leader;
  state.isr = state.replicas = {kSelf};
  return request;
}

kafka::StopReplicaRequest stop(const std::string& topic) {
  kafka::StopReplicaRequest request;
  request.controller_id = 9;
  request.controller_epoch = 2;
  request.topic_states.push_back({topic, {{0, -2, true}}});
  return request;
}

}  // namespace

TEST_CASE("LeaderAndIsr reads the topic's config before it creates the log") {
  Node n;
  n.session->create("/config/topics/w", zkdata::encode_config({{"segment.bytes", "4096"}}), ZkMode::kPersistent,
                    [](const ZkResult& r) { REQUIRE(r.ok()); });
  const auto response = n.call<kafka::LeaderAndIsrResponse>(lead("w", 0));
  CHECK(response.error_code == ErrorCode::kNone);
  REQUIRE(response.topics.size() == 1);
  CHECK(response.topics[0].topic_id == kafka::Uuid{5, 6});
  CHECK(response.topics[0].partition_errors.at(0).error_code == ErrorCode::kNone);
  CHECK(n.data.store.log("w", 0).config().segment_bytes == 4096);
  CHECK(n.call<kafka::StopReplicaResponse>(stop("w")).partition_errors.at(0).error_code == ErrorCode::kNone);
  CHECK(n.data.store.logs.empty());
}

TEST_CASE("while a directory is offline, an added replica gets an empty log only if its partition has a leader") {
  for (const BrokerId leader : {-1, 9}) {
    Node n;
    n.data.store.has_offline_directory = true;
    auto request = lead("w", 0, 3);
    auto& state = request.topic_states[0].partition_states[0];
    state.leader = leader;
    state.isr = {9};
    state.replicas = {9, kSelf};
    n.call<kafka::LeaderAndIsrResponse>(request);
    CHECK(n.data.store.logs.empty() == (leader < 0));
  }
}

TEST_CASE("a follower whose log was loaded before its directory failed is reported as offline") {
  Node n;
  REQUIRE(n.data.store.get_or_create({"w", 0}, {}, {5, 6}, true));
  n.data.store.log("w", 0).is_offline = true;
  auto request = lead("w", 0, 3);
  auto& state = request.topic_states[0].partition_states[0];
  state.leader = 9;
  state.isr = {9};
  state.replicas = {9, kSelf};
  const auto response = n.call<kafka::LeaderAndIsrResponse>(request);
  CHECK(response.topics.at(0).partition_errors.at(0).error_code == ErrorCode::kKafkaStorageError);
}

TEST_CASE("control requests with a stale controller epoch are rejected") {
  Node n;
  CHECK(n.call<kafka::UpdateMetadataResponse>(metadata("seen", kSelf)).error_code == ErrorCode::kNone);
  auto leadership = lead("w", 0);
  auto update = metadata("w", kSelf);
  auto stopping = stop("seen");
  leadership.controller_epoch = update.controller_epoch = stopping.controller_epoch = 1;
  static int warnings;
  warnings = 0;
  log::set_sink([](const log::Line& line) {
    warnings += line.message.starts_with("Ignoring a request from controller") ? 1 : 0;
  });
  CHECK(n.call<kafka::LeaderAndIsrResponse>(leadership).error_code == ErrorCode::kStaleControllerEpoch);
  CHECK(n.call<kafka::UpdateMetadataResponse>(update).error_code == ErrorCode::kStaleControllerEpoch);
  CHECK(n.call<kafka::StopReplicaResponse>(stopping).error_code == ErrorCode::kStaleControllerEpoch);
  log::set_sink(nullptr);
  CHECK(warnings == 1);
  CHECK(n.data.store.logs.empty());
  CHECK(n.data.broker->image()->topic("seen"));
  CHECK(!n.data.broker->image()->topic("w"));
}

TEST_CASE("control requests with a stale broker epoch are rejected") {
  Node n;
  const int64_t epoch = n.member->control_requests().broker_epoch();
  REQUIRE(epoch > 0);
  auto leadership = lead("w", 0);
  auto update = metadata("w", kSelf);
  auto stopping = stop("w");
  leadership.broker_epoch = update.broker_epoch = stopping.broker_epoch = epoch - 1;
  CHECK(n.call<kafka::LeaderAndIsrResponse>(leadership).error_code == ErrorCode::kStaleBrokerEpoch);
  CHECK(n.call<kafka::UpdateMetadataResponse>(update).error_code == ErrorCode::kStaleBrokerEpoch);
  CHECK(n.call<kafka::StopReplicaResponse>(stopping).error_code == ErrorCode::kStaleBrokerEpoch);
  CHECK(!n.data.broker->image()->topic("w"));
  // The controller may see a registration before the broker receives ZooKeeper's response.
  update.broker_epoch = epoch + 1;
  CHECK(n.call<kafka::UpdateMetadataResponse>(update).error_code == ErrorCode::kNone);
  CHECK(n.data.broker->image()->topic("w"));
}

TEST_CASE("committed offsets are removed when a remote controller deletes the topic") {
  Node n;
  n.create("t");
  kafka::FindCoordinatorRequest find;
  find.coordinator_keys = {"g"};
  n.call<kafka::FindCoordinatorResponse>(find);
  REQUIRE(n.call<kafka::FindCoordinatorResponse>(find).coordinators.at(0).error_code == ErrorCode::kNone);
  kafka::OffsetCommitRequest commit;
  commit.group_id = "g";
  commit.generation_id = -1;
  auto& partition = commit.topics.emplace_back("t").partitions.emplace_back();
  partition.committed_offset = 3;
  REQUIRE(n.call<kafka::OffsetCommitResponse>(commit).topics.at(0).partitions.at(0).error_code == ErrorCode::kNone);
  const auto committed = [&] {
    kafka::OffsetFetchRequest request;
    auto& g = request.groups.emplace_back();
    g.group_id = "g";
    g.topics->push_back({"t", {0}});
    return n.call<kafka::OffsetFetchResponse>(request).groups.at(0).topics.at(0).partitions.at(0).committed_offset;
  };
  REQUIRE(committed() == 3);
  CHECK(n.call<kafka::UpdateMetadataResponse>(metadata("t", kLeaderDuringDelete)).error_code == ErrorCode::kNone);
  CHECK(committed() == -1);
}

TEST_CASE("control requests with an out-of-range partition index are rejected") {
  Node n;
  for (const int32_t number : {-1, INT32_MAX}) {
    CHECK(n.call<kafka::LeaderAndIsrResponse>(lead("w", number)).error_code == ErrorCode::kInvalidRequest);
    auto update = metadata("w", kSelf);
    update.topic_states[0].partition_states[0].partition_index = number;
    CHECK(n.call<kafka::UpdateMetadataResponse>(update).error_code == ErrorCode::kInvalidRequest);
  }
  CHECK(!n.data.broker->image()->topic("w"));
}

TEST_CASE("LeaderAndIsr with an invalid partition state creates no log") {
  Node n;
  const auto rejection = [&](const kafka::LeaderAndIsrRequest& request) {
    return n.call<kafka::LeaderAndIsrResponse>(request).topics.at(0).partition_errors.at(0).error_code;
  };
  CHECK(rejection(lead("w", 0, -5)) == ErrorCode::kStaleControllerEpoch);
  auto leader_out_of_sync = lead("w", 0), twice = lead("w", 0);
  leader_out_of_sync.topic_states[0].partition_states[0].isr.clear();
  twice.topic_states[0].partition_states[0].replicas.push_back(kSelf);
  CHECK(rejection(leader_out_of_sync) == ErrorCode::kInvalidRequest);
  CHECK(rejection(twice) == ErrorCode::kInvalidRequest);
  CHECK(n.data.store.logs.empty());
}

TEST_CASE("LeaderAndIsr with an invalid topic name creates no log") {
  Node n;
  for (const std::string& name : {std::string("../outside"), std::string(300, 'x')}) {
    const auto response = n.call<kafka::LeaderAndIsrResponse>(lead(name, 0));
    CHECK(response.topics.at(0).partition_errors.at(0).error_code == ErrorCode::kInvalidTopicException);
  }
  CHECK(n.data.store.logs.empty());
}

TEST_CASE("a high partition index allocates nothing for lower indexes") {
  Node n;
  for (const int32_t number : {999'999, 1, 500}) {
    auto update = metadata("w", kSelf);
    update.topic_states[0].partition_states[0].partition_index = number;
    n.call<kafka::UpdateMetadataResponse>(update);
    n.call<kafka::LeaderAndIsrResponse>(lead("w", number));
  }
  CHECK(n.data.broker->image()->topic("w")->partitions.size() == 3);
  CHECK(n.data.broker->image()->topic("w")->partition_count() == 1'000'000);
  const ReplicaManager& replicas = n.data.broker->replicas();
  for (const int32_t number : {1, 500, 999'999})
    CHECK(replicas.find("w", number)->topic_partition().partition == number);
  for (const int32_t number : {-1, 0, 2, 1'000'000}) CHECK(!replicas.find("w", number));
}

TEST_CASE("invalid topic znodes do not block the metadata of valid topics") {
  Node n;
  n.create("t");
  const auto put = [&](const std::string& topic, const char* data) {
    n.session->create(zkpath::topic(topic), data, ZkMode::kPersistent, [](const ZkResult& r) { REQUIRE(r.ok()); });
  };
  put("below", R"({"partitions":{"-1":[7]}})");
  put("above", R"({"partitions":{"1000000":[7]}})");
  put(std::string(1000, 'x'), R"({"partitions":{"0":[7]}})");
  n.data.reactor.run();
  n.crash_and_restart();
  CHECK(n.data.broker->image()->topic("t"));
  CHECK(n.data.broker->image()->topics().size() == 1);
}
