// ListOffsets, OffsetForLeaderEpoch, DeleteRecords, DescribeProducers, DescribeLogDirs against 3.4.0's rules.
#include "core/kafka/message/delete_records.h"
#include "core/kafka/message/describe_log_dirs.h"
#include "core/kafka/message/describe_producers.h"
#include "core/kafka/message/list_offsets.h"
#include "core/kafka/message/offset_for_leader_epoch.h"
#include "core/kafka/message/produce.h"
#include "tests/unit/core/broker/api/data_fixture.h"

namespace kz::broker::test {
namespace {

using kafka::ErrorCode;
using kafka::ListOffsetsRequest;
using kafka::ListOffsetsResponse;

void append_offsets(DataFixture& f, const std::string& topic, Slice batch) {
  kafka::ProduceRequest request;
  request.acks = 1;
  request.topic_data.push_back({topic, {{0, std::move(batch)}}});
  const auto response = f.call<kafka::ProduceResponse>(request, 9);
  REQUIRE(response.responses[0].partition_responses[0].error_code == ErrorCode::kNone);
}
ListOffsetsRequest offsets_request(int64_t timestamp, const std::string& topic = "t", int32_t partition = 0) {
  ListOffsetsRequest request;
  request.replica_id = -1;
  ListOffsetsRequest::ListOffsetsPartition p;
  p.partition_index = partition;
  p.timestamp = timestamp;
  request.topics.push_back({topic, {p}});
  return request;
}
const auto& only_offsets(const ListOffsetsResponse& response) { return response.topics.at(0).partitions.at(0); }

TEST_CASE("ListOffsets finds the earliest, latest, by-timestamp and max-timestamp offsets") {
  DataFixture f;
  f.make_topic("t", 1, {1, 2}, {7}, 3);
  append_offsets(f, "t", f.batch({"a", "b"}, 1000));
  append_offsets(f, "t", f.batch({"c"}, 3000));
  append_offsets(f, "t", f.batch({"d"}, 2000));
  for (int16_t version = 1; version <= 9; ++version) {
    const auto latest = only_offsets(f.call<ListOffsetsResponse>(offsets_request(-1), version));
    CHECK(latest.offset == 4);
    CHECK(latest.timestamp == -1);
    CHECK(latest.leader_epoch == (version >= 4 ? 3 : -1));
    CHECK(only_offsets(f.call<ListOffsetsResponse>(offsets_request(-2), version)).offset == 0);
    const auto found = only_offsets(f.call<ListOffsetsResponse>(offsets_request(2500), version));
    CHECK(found.offset == 2);
    CHECK(found.timestamp == 3000);
    const auto none = only_offsets(f.call<ListOffsetsResponse>(offsets_request(9000), version));
    CHECK(none.offset == -1);
    CHECK(none.error_code == ErrorCode::kNone);
    // The largest timestamp, the earliest local offset and the latest tiered offset; -6 is not served.
    for (const auto& [timestamp, since, offset] : {std::array{-3, 1, 2}, {-4, 8, 0}, {-5, 9, -1}, {-6, 10, -1}}) {
      const auto special = only_offsets(f.call<ListOffsetsResponse>(offsets_request(timestamp), version));
      CHECK(special.error_code == (version >= since ? ErrorCode::kNone : ErrorCode::kUnsupportedVersion));
      CHECK(special.offset == (version >= since ? offset : -1));
    }
  }
}

TEST_CASE("ListOffsets v0 returns segment base offsets by modification time, newest first") {
  DataFixture f;
  f.make_topic("t", 1);
  for (int i = 0; i < 5; ++i) append_offsets(f, "t", f.batch({"a", "b"}));
  const int64_t now = f.reactor.now().wall_ms;
  f.store.log("t", 0).segments = {{0, 1000}, {4, 2000}, {8, now - 10}};
  const auto offsets = [&](int64_t timestamp, int32_t max, int32_t replica = -1) {
    ListOffsetsRequest request = offsets_request(timestamp);
    request.replica_id = replica;
    request.topics[0].partitions[0].max_num_offsets = max;
    const auto p = only_offsets(f.call<ListOffsetsResponse>(request, 0));
    CHECK(p.error_code == ErrorCode::kNone);
    return p.old_style_offsets;
  };
  using Offsets = std::vector<int64_t>;
  CHECK(offsets(-1, 1) == Offsets{10});
  CHECK(offsets(-1, 10) == Offsets{10, 8, 4, 0});
  CHECK(offsets(-2, 10) == Offsets{0});
  CHECK(offsets(2500, 10) == Offsets{4, 0});
  CHECK(offsets(999, 10) == Offsets{});
  CHECK(offsets(now, 2) == Offsets{10, 8});
  // A consumer sees no further than the high watermark.
  f.store.log("t", 0).force_high_watermark(6);
  CHECK(offsets(-1, 10) == Offsets{6, 4, 0});
  CHECK(offsets(-1, 1, -2) == Offsets{10});
  CHECK(only_offsets(f.call<ListOffsetsResponse>(offsets_request(-1, "nope"), 0)).error_code ==
        ErrorCode::kUnknownTopicOrPartition);
}

TEST_CASE("read_committed stops at the last stable offset, consumers at the high watermark, replicas at the end") {
  DataFixture f;
  f.make_topic("t", 1);
  append_offsets(f, "t", f.batch({"a", "b", "c"}));
  FakeLog& log = f.store.log("t", 0);
  log.force_high_watermark(2);
  log.set_last_stable(1);
  ListOffsetsRequest request = offsets_request(-1);
  CHECK(only_offsets(f.call<ListOffsetsResponse>(request, 7)).offset == 2);
  request.isolation_level = 1;
  CHECK(only_offsets(f.call<ListOffsetsResponse>(request, 7)).offset == 1);
  request.replica_id = -2;
  CHECK(only_offsets(f.call<ListOffsetsResponse>(request, 7)).offset == 3);
}

TEST_CASE("a new leader does not return the latest offset until its high watermark catches up") {
  DataFixture f;
  f.make_topic("t", 1, {1, 2}, {7, 8});
  append_offsets(f, "t", f.batch({"a", "b"}));  // not committed: 8 has not fetched
  LeaderAndIsrUpdate again;
  again.partitions.push_back({{"t", 0}, {1, 2}, 0, 7, 1, {7, 8}, 1, {7, 8}, false});
  REQUIRE(f.broker->become_leader_or_follower(again).partitions.at(0).code == ErrorCode::kNone);
  CHECK(only_offsets(f.call<ListOffsetsResponse>(offsets_request(-1), 5)).error_code == ErrorCode::kOffsetNotAvailable);
  CHECK(only_offsets(f.call<ListOffsetsResponse>(offsets_request(-1), 4)).error_code == ErrorCode::kLeaderNotAvailable);
  CHECK(only_offsets(f.call<ListOffsetsResponse>(offsets_request(-2), 5)).offset == 0);
}

TEST_CASE("ListOffsets rejects duplicate partitions, unknown topics and stale epochs individually") {
  DataFixture f;
  f.make_topic("t", 2, {1, 2}, {7}, 2);
  ListOffsetsRequest request = offsets_request(-1);
  request.topics[0].partitions.push_back(request.topics[0].partitions[0]);
  request.topics[0].partitions.push_back({1, 1, -1, 1});
  request.topics.push_back({"nope", {{0, -1, -1, 1}}});
  const auto response = f.call<ListOffsetsResponse>(request, 5);
  CHECK(response.topics[0].partitions[0].error_code == ErrorCode::kInvalidRequest);
  CHECK(response.topics[0].partitions[1].error_code == ErrorCode::kInvalidRequest);
  CHECK(response.topics[0].partitions[2].error_code == ErrorCode::kFencedLeaderEpoch);
  CHECK(response.topics[1].partitions[0].error_code == ErrorCode::kUnknownTopicOrPartition);
}

TEST_CASE("OffsetForLeaderEpoch returns the end offset of an epoch") {
  DataFixture f;
  f.make_topic("t", 1, {1, 2}, {7}, 1);
  append_offsets(f, "t", f.batch({"a", "b"}));
  LeaderAndIsrUpdate again;
  again.partitions.push_back({{"t", 0}, {1, 2}, 0, 7, 4, {7}, 1, {7}, false});
  REQUIRE(f.broker->become_leader_or_follower(again).partitions.at(0).code == ErrorCode::kNone);
  append_offsets(f, "t", f.batch({"c"}));
  const auto end_of = [&](int32_t epoch, int32_t current, int16_t version) {
    kafka::OffsetForLeaderEpochRequest request;
    request.topics.push_back({"t", {{0, current, epoch}}});
    return f.call<kafka::OffsetForLeaderEpochResponse>(request, version).topics.at(0).partitions.at(0);
  };
  CHECK(end_of(1, -1, 0).end_offset == 2);
  CHECK(end_of(3, -1, 4).leader_epoch == 1);
  CHECK(end_of(3, -1, 4).end_offset == 2);
  CHECK(end_of(4, 4, 4).end_offset == 3);
  CHECK(end_of(5, -1, 4).end_offset == -1);
  CHECK(end_of(1, 1, 4).error_code == ErrorCode::kFencedLeaderEpoch);
  CHECK(end_of(1, 9, 4).error_code == ErrorCode::kUnknownLeaderEpoch);
}

TEST_CASE("DeleteRecords raises the log start, up to the high watermark") {
  DataFixture f;
  f.make_topic("t", 1);
  append_offsets(f, "t", f.batch({"a", "b", "c"}));
  const auto remove = [&](const std::string& topic, int64_t offset) {
    kafka::DeleteRecordsRequest request;
    request.topics.push_back({topic, {{0, offset}}});
    return f.call<kafka::DeleteRecordsResponse>(request, 2).topics.at(0).partitions.at(0);
  };
  CHECK(remove("t", 2).low_watermark == 2);
  CHECK(remove("t", 1).low_watermark == 2);  // the log start offset never decreases
  CHECK(remove("t", 4).error_code == ErrorCode::kOffsetOutOfRange);
  CHECK(remove("t", -5).error_code == ErrorCode::kOffsetOutOfRange);
  CHECK(remove("t", -1).low_watermark == 3);
  CHECK(remove("nope", 0).error_code == ErrorCode::kUnknownTopicOrPartition);
  CHECK(remove("__consumer_offsets", 0).error_code == ErrorCode::kInvalidTopicException);
  f.broker->set_topic_overrides("k", {{"cleanup.policy", "compact"}});
  f.make_topic("k", 1, {4, 5});
  CHECK(remove("k", 0).error_code == ErrorCode::kPolicyViolation);
}

TEST_CASE("DeleteRecords responds only after the log start offset is durable") {
  DataFixture f;
  f.make_topic("t", 1);
  append_offsets(f, "t", f.batch({"a", "b", "c"}));
  auto& log = f.store.log("t", 0);
  log.hold_start_syncs = true;
  kafka::DeleteRecordsRequest request;
  request.timeout_ms = 1000;
  request.topics.push_back({"t", {{0, 2}}});
  for (const bool fails : {true, false}) {
    const auto sent = f.send(request, 2);
    f.reactor.run();
    REQUIRE(sent->pending());
    if (!fails) log.durable_start = 2;
    std::exchange(log.start_syncs, {}).at(0)(fails ? Status(fail(Errc::kDiskFull)) : Status());
    f.reactor.run();
    const auto result = f.decode<kafka::DeleteRecordsResponse>(*sent, 2).topics.at(0).partitions.at(0);
    CHECK(result.error_code == (fails ? ErrorCode::kKafkaStorageError : ErrorCode::kNone));
  }
}

TEST_CASE("DeleteRecords responds after all live followers have advanced their log start offset") {
  DataFixture f;
  f.make_topic("t", 1, {1, 2}, {7, 8, 9});
  append_offsets(f, "t", f.batch({"a", "b", "c"}));
  const auto fetch = [&](int32_t follower, Offset log_start) {
    kafka::FetchRequest request;
    request.replica_id = follower;
    request.max_wait_ms = 0;
    request.topics.push_back({"t", {}, {}});
    auto& p = request.topics[0].partitions.emplace_back();
    p.partition = 0;
    p.fetch_offset = 3;
    p.log_start_offset = log_start;
    p.partition_max_bytes = 1000;
    f.call<kafka::FetchResponse>(request, 11, "follower", follower);
  };
  fetch(8, 0);
  fetch(9, 0);
  MetadataUpdate update = f.cluster();
  update.live_brokers.push_back({8, {{"PLAINTEXT", "PLAINTEXT", "broker.example", 9093}}, std::nullopt, 2});
  f.broker->apply_metadata(update);  // 9 is dead
  kafka::DeleteRecordsRequest request;
  request.timeout_ms = 1000;
  request.topics.push_back({"t", {{0, 2}}});
  const auto first = f.send(request, 2);
  f.reactor.run();
  REQUIRE(first->pending());
  fetch(8, 2);
  f.reactor.run();
  const auto done = f.decode<kafka::DeleteRecordsResponse>(*first, 2).topics.at(0).partitions.at(0);
  CHECK(done.error_code == ErrorCode::kNone);
  CHECK(done.low_watermark == 2);

  request.topics[0].partitions[0].offset = 3;
  const auto second = f.send(request, 2);
  f.reactor.advance(ms(1001));
  const auto late = f.decode<kafka::DeleteRecordsResponse>(*second, 2).topics.at(0).partitions.at(0);
  CHECK(late.error_code == ErrorCode::kRequestTimedOut);
  CHECK(late.low_watermark == 2);
}

TEST_CASE("DescribeLogDirs lists online and offline directories; DescribeProducers lists active producers") {
  DataFixture f;
  f.make_topic("t", 2);
  append_offsets(f, "t", f.batch({"a"}));
  kafka::DescribeLogDirsRequest all;
  all.topics.reset();
  const auto response = f.call<kafka::DescribeLogDirsResponse>(all, 4);
  REQUIRE(response.results.size() == 2);
  CHECK(response.results[0].log_dir == "/data");
  CHECK(response.results[0].total_bytes == 1000);
  CHECK(response.results[0].topics.at(0).partitions.size() == 2);
  CHECK(response.results[0].topics.at(0).partitions[0].partition_size > 0);
  CHECK(response.results[1].error_code == ErrorCode::kKafkaStorageError);
  kafka::DescribeLogDirsRequest one;
  one.topics->push_back({"t", {1}});
  CHECK(f.call<kafka::DescribeLogDirsResponse>(one, 1).results[0].topics.at(0).partitions.size() == 1);

  kafka::DescribeProducersRequest producers;
  producers.topics.push_back({"t", {0, 9}});
  const auto described = f.call<kafka::DescribeProducersResponse>(producers, 0);
  CHECK(described.topics[0].partitions[0].active_producers.at(0).producer_id == 77);
  CHECK(described.topics[0].partitions[1].error_code == ErrorCode::kUnknownTopicOrPartition);
}

}  // namespace
}  // namespace kz::broker::test
