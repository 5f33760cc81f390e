// Request dispatch: ApiVersions, malformed frames, and epoch checks on control requests.
#include "core/broker/broker.h"

#include "core/broker/api/table.h"
#include "core/kafka/message/api_versions.h"
#include "core/kafka/message/metadata.h"
#include "core/kafka/message/produce.h"
#include "tests/unit/core/broker/api/data_fixture.h"

namespace kz::broker::test {
namespace {

using kafka::ApiVersionsRequest;
using kafka::ApiVersionsResponse;
using kafka::ErrorCode;

ApiVersionsRequest versions() {
  ApiVersionsRequest request;
  request.client_software_name = "kz-test";
  request.client_software_version = "1.0";
  return request;
}

TEST_CASE("ApiVersions advertises exactly the served APIs") {
  DataFixture f;
  for (int16_t version = 0; version <= 4; ++version) {
    const auto response = f.call<ApiVersionsResponse>(versions(), version);
    CHECK(response.error_code == ErrorCode::kNone);
    REQUIRE(response.api_keys.size() == served_apis().size());
    const auto range = [&](int16_t key) {
      for (const auto& k : response.api_keys) {
        if (k.api_key == key) return std::pair(k.min_version, k.max_version);
      }
      return std::pair<int16_t, int16_t>(-1, -1);
    };
    CHECK(range(0) == std::pair<int16_t, int16_t>(0, 11));
    CHECK(range(24) == std::pair<int16_t, int16_t>(0, 5));
    CHECK(range(58) == std::pair<int16_t, int16_t>(-1, -1));  // Envelope is KRaft only
  }
  for (const ServedApi& api : served_apis()) CHECK(find_served_api(api.api_key) == &api);
  for (const int key : {-1, 52, 58, 70, INT16_MAX}) CHECK(find_served_api(static_cast<int16_t>(key)) == nullptr);
}

TEST_CASE("an unsupported ApiVersions version gets a v0 response with UNSUPPORTED_VERSION and the valid range") {
  DataFixture f;
  Slice frame = kafka::encode_request<ApiVersionsRequest>(3, 42, "future", versions()).detach();
  frame.mutable_bytes()[3] = std::byte{77};  // api version
  const auto outcome = f.send_frame(std::move(frame));
  const auto response = f.decode<ApiVersionsResponse>(*outcome, 0);
  CHECK(response.error_code == ErrorCode::kUnsupportedVersion);
  REQUIRE(response.api_keys.size() == 1);
  CHECK(response.api_keys[0].api_key == 18);
  CHECK(response.api_keys[0].max_version == 4);
}

TEST_CASE("client software names are checked from version 3") {
  DataFixture f;
  ApiVersionsRequest request = versions();
  request.client_software_name = "no spaces!";
  CHECK(f.call<ApiVersionsResponse>(request, 3).error_code == ErrorCode::kInvalidRequest);
  CHECK(f.call<ApiVersionsResponse>(request, 2).error_code == ErrorCode::kNone);
}

TEST_CASE("a malformed or unsupported request closes the connection") {
  DataFixture f;
  f.make_topic("t", 1);
  CHECK(f.send_frame(Slice::copy_of(std::string_view("\x00", 1)))->closed);
  CHECK(f.send_frame(Slice::copy_of(std::string_view("GET / HTTP/1.1\r\n")))->closed);
  // Every truncation of a good request.
  kafka::ProduceRequest produce;
  produce.acks = 1;
  produce.topic_data.push_back({"t", {{0, f.batch({"a"})}}});
  const Slice whole = kafka::encode_request<kafka::ProduceRequest>(9, 42, "c", produce);
  for (size_t n = 0; n < whole.size(); ++n) {
    const auto outcome = f.send_frame(whole.sub(0, n).detach());
    CHECK(outcome->closed);
  }
  CHECK(f.store.log("t", 0).log_end_offset() == 0);
  // Envelope exists, and is not served.
  Slice other = whole.detach();
  other.mutable_bytes()[1] = std::byte{58};
  other.mutable_bytes()[3] = std::byte{0};  // api version
  CHECK(f.send_frame(std::move(other))->closed);
}

TEST_CASE("a RequestContext destroyed without a response closes its connection") {
  auto outcome = std::make_shared<RequestOutcome>();
  {
    IncomingRequest request;
    request.reply = std::make_shared<TestReply>(outcome);
    RequestContext context(nullptr, {}, std::move(request));
    RequestContext later = context.respond_later();
    CHECK(context.responded());
    CHECK(outcome->pending());
  }
  CHECK(outcome->closed);
}

TEST_CASE("a log with another topic id is never replaced, and only an ISR member keeps its role") {
  DataFixture f;
  const auto apply = [&](LeaderAndIsrPartition state) {
    return f.broker->become_leader_or_follower({1, 5, {std::move(state)}, {}}).partitions.at(0).code;
  };
  REQUIRE(apply({{"t", 0}, {1, 1}, 5, 8, 3, {7, 8}, 0, {7, 8}, false}) == ErrorCode::kNone);
  const auto log = f.store.find({"t", 0});
  CHECK(apply({{"t", 0}, {2, 2}, 5, 8, 4, {7, 8}, 0, {7, 8}, false}) == ErrorCode::kInconsistentTopicId);
  CHECK(f.broker->replicas().find("t", 0) != nullptr);

  const LeaderAndIsrPartition created{{"t", 0}, {2, 2}, 5, 7, 0, {7, 8}, 0, {7, 8}, true};
  const LeaderAndIsrPartition led_by_another{{"t", 0}, {2, 2}, 5, 8, 4, {8}, 0, {7, 8}, false};
  for (const bool first : {true, false}) {
    CHECK(apply(first ? created : led_by_another) == ErrorCode::kKafkaStorageError);
    CHECK(f.broker->replicas().find("t", 0) == nullptr);
    CHECK(f.store.find({"t", 0}) == log);
  }
}

TEST_CASE("LeaderAndIsr validates leader epochs, topic ids and the assignment") {
  DataFixture f;
  LeaderAndIsrUpdate update;
  update.controller_epoch = 5;
  update.partitions.push_back({{"t", 0}, {1, 1}, 5, 7, 3, {7}, 0, {7}, true});
  CHECK(f.broker->become_leader_or_follower(update).partitions.at(0).code == ErrorCode::kNone);
  // The same leader epoch, then an older one. ControlRequestHandler checks the controller epoch.
  CHECK(f.broker->become_leader_or_follower(update).partitions.at(0).code == ErrorCode::kStaleControllerEpoch);
  update.partitions[0].leader_epoch = 2;
  CHECK(f.broker->become_leader_or_follower(update).partitions.at(0).code == ErrorCode::kStaleControllerEpoch);
  update.partitions[0].leader_epoch = 9;
  update.partitions[0].topic_id = {2, 2};
  CHECK(f.broker->become_leader_or_follower(update).partitions.at(0).code == ErrorCode::kInconsistentTopicId);
  update.partitions[0] = {{"t", 1}, {1, 1}, 5, 8, 1, {8}, 0, {8, 9}, true};
  CHECK(f.broker->become_leader_or_follower(update).partitions.at(0).code == ErrorCode::kUnknownTopicOrPartition);
  f.store.fail_creation = true;
  update.partitions[0] = {{"t", 1}, {1, 1}, 5, 7, 1, {7}, 0, {7}, true};
  CHECK(f.broker->become_leader_or_follower(update).partitions.at(0).code == ErrorCode::kKafkaStorageError);
  CHECK(f.broker->replicas().find("t", 1) == nullptr);
}

TEST_CASE("LeadershipChange reports the partitions gained and lost") {
  DataFixture f;
  std::vector<std::string> changes;
  ReplicaManager::LeadershipChange change;
  const auto note = [&] {
    for (const auto& p : change.leaders) changes.push_back("+" + std::to_string(p->topic_partition().partition));
    for (const auto& tp : change.resigned) changes.push_back("-" + std::to_string(tp.partition));
  };
  LeaderAndIsrUpdate here;
  for (const int32_t p : {0, 1}) here.partitions.push_back({{"t", p}, {1, 2}, 0, 7, 0, {7}, 0, {7}, true});
  f.broker->become_leader_or_follower(here, &change);
  note();
  LeaderAndIsrUpdate away;
  away.partitions.push_back({{"t", 1}, {1, 2}, 0, 8, 1, {8}, 1, {7, 8}, false});
  f.broker->become_leader_or_follower(away, &change);
  note();
  StopReplicaUpdate stop;
  stop.partitions.push_back({{"t", 0}, 5, false});
  f.broker->stop_replicas(stop, &change);
  note();
  CHECK(changes == std::vector<std::string>{"+0", "+1", "-1", "-0"});
  CHECK(f.store.logs.count({"t", 0}) == 1);  // stopped, not deleted
}

TEST_CASE("StopReplica with an older leader epoch is fenced, except for topic deletion") {
  DataFixture f;
  f.make_topic("t", 1, {1, 2}, {7}, 4);
  StopReplicaUpdate stop;
  stop.partitions.push_back({{"t", 0}, 3, true});
  CHECK(f.broker->stop_replicas(stop).partitions.at(0).code == ErrorCode::kFencedLeaderEpoch);
  stop.partitions[0].leader_epoch = -2;
  CHECK(f.broker->stop_replicas(stop).partitions.at(0).code == ErrorCode::kNone);
  CHECK(f.store.logs.empty());
  // Stopping an unknown replica succeeds.
  CHECK(f.broker->stop_replicas(stop).partitions.at(0).code == ErrorCode::kNone);
}

}  // namespace
}  // namespace kz::broker::test
