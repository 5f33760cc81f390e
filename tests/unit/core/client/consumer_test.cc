// Consumer and GroupMember: positions, resets, group life and commits, against a scripted broker.
// Rules: ConsumerCoordinator.java, AbstractCoordinator.java, Fetcher.java @ 3.4.0.
#include "core/client/consumer/consumer.h"

#include <doctest/doctest.h>

#include "core/kafka/message/find_coordinator.h"
#include "core/kafka/message/heartbeat.h"
#include "core/kafka/message/leave_group.h"
#include "core/kafka/message/list_offsets.h"
#include "core/kafka/record/builder.h"
#include "core/kafka/record/control.h"
#include "tests/unit/core/client/consumer_fixture.h"
#include "tests/unit/failure_text.h"

namespace kz::client {
namespace {

using kafka::ErrorCode;
using test::batch_of;
using test::ConsumerFixture;

TEST_CASE("a single consumer joins, starts at the committed or reset offset, commits and leaves") {
  ConsumerFixture f({.reset = OffsetReset::kEarliest});
  f.begin = {{0, 3}, {1, 0}};
  f.committed = {{1, 5}};
  f.data[{0, 3}] = batch_of(3, {"a", "b"});
  f.data[{1, 5}] = batch_of(5, {"c"}, kafka::Codec::kZstd);
  f.consumer->subscribe({"t"});
  f.executor.advance(ms(500));
  CHECK(f.joins == 1);
  CHECK(std::set<std::string>(f.read.begin(), f.read.end()) == std::set<std::string>{"0:3=a", "0:4=b", "1:5=c"});
  CHECK(f.failures.empty());
  f.executor.advance(ms(5000));
  CHECK(f.committed[0] == 5);
  CHECK(f.committed[1] == 6);
  CHECK(f.heartbeats >= 1);
  bool closed = false;
  f.consumer->close([&] { closed = true; });
  f.executor.settle();
  CHECK(closed);
  CHECK(f.leaves == 1);
}

TEST_CASE("closing during a pending JoinGroup sends LeaveGroup on another connection") {
  ConsumerFixture f;
  f.others_join = false;
  f.consumer->subscribe({"t"});
  f.executor.advance(ms(500));
  REQUIRE(f.joins == 1);
  bool closed = false;
  f.consumer->close([&] { closed = true; });
  f.executor.advance(ms(10));
  CHECK(closed);
  CHECK(f.leaves == 1);
  CHECK(f.left_by != f.joined_by);
}

TEST_CASE("only what the application released is committed") {
  ConsumerFixture f({.reset = OffsetReset::kEarliest});
  f.auto_release = false;
  f.data[{0, 0}] = batch_of(0, {"a", "b", "c"});
  f.consumer->subscribe({"t"});
  f.executor.advance(ms(6000));
  CHECK(f.committed == std::map<int32_t, Offset>{{0, 0}, {1, 0}});  // the start positions
  f.consumer->release({"t", 0}, 10, 2);
  f.consumer->close([] {});
  f.executor.settle();
  CHECK(f.committed == std::map<int32_t, Offset>{{0, 2}, {1, 0}});
}

TEST_CASE("a consumer that has read nothing commits its start positions") {
  ConsumerFixture f({.reset = OffsetReset::kLatest});
  f.end = {{0, 7}, {1, 9}};
  f.consumer->subscribe({"t"});
  f.executor.advance(ms(500));
  f.consumer->close([] {});
  f.executor.settle();
  CHECK(f.committed == std::map<int32_t, Offset>{{0, 7}, {1, 9}});
}

TEST_CASE("the final commit is retried while the coordinator moves") {
  for (const ErrorCode rejection : {ErrorCode::kNotCoordinator, ErrorCode::kCoordinatorLoadInProgress}) {
    ConsumerFixture f({.reset = OffsetReset::kEarliest});
    f.data[{0, 0}] = batch_of(0, {"a"});
    f.consumer->subscribe({"t"});
    f.executor.advance(ms(500));
    int refusals = 3;
    f.brokers.on<kafka::OffsetCommitRequest, kafka::OffsetCommitResponse>(
        [&](const kafka::OffsetCommitRequest& r, int16_t) {
          const ErrorCode code = refusals > 0 ? rejection : ErrorCode::kNone;
          if (refusals-- <= 0) f.committed[0] = r.topics.at(0).partitions.at(0).committed_offset;
          kafka::OffsetCommitResponse response;
          response.topics.push_back({"t", {{0, code}}});
          return response;
        });
    bool closed = false;
    f.consumer->close([&] { closed = true; });
    f.executor.advance(ms(1000));
    CHECK(closed);
    CHECK(f.committed[0] == 1);
    CHECK(f.leaves == 1);
  }
}

TEST_CASE("a member leaves although its coordinator has just moved") {
  ConsumerFixture f;
  f.consumer->subscribe({"t"});
  f.executor.advance(ms(500));
  int asked = 0;
  f.brokers.on<kafka::LeaveGroupRequest, kafka::LeaveGroupResponse>([&](const auto&, int16_t) {
    kafka::LeaveGroupResponse response;
    if (++asked < 3) response.error_code = ErrorCode::kNotCoordinator;
    return response;
  });
  bool closed = false;
  f.consumer->close([&] { closed = true; });
  f.executor.advance(ms(1000));
  CHECK(closed);
  CHECK(asked == 3);
}

TEST_CASE("a member leaves although its coordinator is gone") {
  for (const bool noticed : {true, false}) {
    ConsumerFixture f({.auto_commit = false});  // a commit would look for the coordinator as well
    f.consumer->subscribe({"t"});
    f.executor.advance(ms(500));
    if (noticed) {
      f.heartbeat_error = ErrorCode::kNotCoordinator;
      f.executor.advance(ms(3000));
      REQUIRE(f.heartbeats == 1);
    } else {
      f.brokers.on<kafka::LeaveGroupRequest, kafka::LeaveGroupResponse>(
          [&](const auto&, int16_t) -> std::optional<kafka::LeaveGroupResponse> {
            if (++f.leaves > 1) return kafka::LeaveGroupResponse{};
            f.connector.drop(f.brokers.last_request.conn);
            return std::nullopt;
          });
    }
    bool closed = false;
    f.consumer->close([&] { closed = true; });
    f.executor.advance(ms(900));
    CHECK(closed);
    CHECK(f.leaves == (noticed ? 1 : 2));
  }
}

TEST_CASE("close is bounded when brokers are unreachable or do not respond") {
  for (const bool gone : {true, false}) {
    ConsumerFixture f({.reset = OffsetReset::kEarliest, .auto_commit = !gone});
    f.data[{0, 0}] = batch_of(0, {"a"});
    f.consumer->subscribe({"t"});
    f.executor.advance(ms(500));
    REQUIRE(f.read.size() == 1);
    f.connector.on_send = nullptr;
    if (gone) {
      f.connector.refuse = [](const std::string&, uint16_t) { return true; };
      for (ConnId conn = f.connector.last(); conn > 0; --conn) f.connector.drop(conn);
    }
    bool closed = false;
    f.consumer->close([&] { closed = true; });
    f.executor.advance(ms(gone ? 2500 : 6100));
    CHECK(closed);
  }
}

TEST_CASE("close gives up if the coordinator keeps rejecting the final commit") {
  ConsumerFixture f({.reset = OffsetReset::kEarliest});
  f.data[{0, 0}] = batch_of(0, {"a"});
  f.consumer->subscribe({"t"});
  f.executor.advance(ms(500));
  f.brokers.on<kafka::OffsetCommitRequest, kafka::OffsetCommitResponse>([](const auto&, int16_t) {
    kafka::OffsetCommitResponse response;
    response.topics.push_back({"t", {{0, ErrorCode::kCoordinatorLoadInProgress}}});
    return response;
  });
  bool closed = false;
  f.consumer->close([&] { closed = true; });
  f.executor.advance(ms(5100));
  CHECK(closed);
}

TEST_CASE("a manual commit covers only partitions that were consumed") {
  ConsumerFixture f({.reset = OffsetReset::kEarliest, .auto_commit = false});
  f.data[{0, 0}] = batch_of(0, {"a"});
  f.consumer->subscribe({"t"});
  f.executor.advance(ms(500));
  f.consumer->commit_released([](bool) {});
  f.executor.settle();
  CHECK(f.committed == std::map<int32_t, Offset>{{0, 1}});
}

TEST_CASE("manual assignment starts at an offset or at the end, and joins no group") {
  ConsumerFixture f;
  f.begin = {{0, 2}, {1, 2}};
  f.end = {{0, 9}, {1, 9}};
  f.data[{0, 7}] = batch_of(7, {"x"});
  f.consumer->assign({{{"t", 0}, 7}, {{"t", 1}, -1}});
  f.client->request_metadata();
  f.executor.advance(ms(200));
  CHECK(f.read == std::vector<std::string>{"0:7=x"});
  CHECK(f.consumer->position({"t", 1}) == 9);
  CHECK(f.joins == 0);
}

TEST_CASE("records before the position are left out of a batch that begins earlier") {
  ConsumerFixture f;
  f.data[{0, 6}] = batch_of(5, {"a", "b", "c"}, kafka::Codec::kGzip);
  f.consumer->assign({{{"t", 0}, 6}});
  f.client->request_metadata();
  f.executor.advance(ms(200));
  CHECK(f.read == std::vector<std::string>{"0:6=b", "0:7=c"});
  CHECK(f.consumer->position({"t", 0}) == 8);
}

TEST_CASE("out of range resets by the policy, or fails where there is none") {
  for (auto reset : {OffsetReset::kEarliest, OffsetReset::kNone}) {
    ConsumerFixture f({.reset = reset});
    f.begin = {{0, 20}};
    f.data[{0, 20}] = batch_of(20, {"x"});
    f.fetch_errors[0] = ErrorCode::kOffsetOutOfRange;
    f.consumer->assign({{{"t", 0}, 5}});
    f.client->request_metadata();
    f.executor.advance(ms(500));
    if (reset == OffsetReset::kNone) {
      CHECK(f.failures == std::vector<std::string>{"org.apache.kafka.clients.consumer.OffsetOutOfRangeException"});
    } else {
      CHECK(f.read == std::vector<std::string>{"0:20=x"});
    }
  }
}

TEST_CASE("NOT_LEADER_OR_FOLLOWER refreshes metadata and the fetch resumes") {
  ConsumerFixture f;
  f.data[{0, 0}] = batch_of(0, {"x"});
  f.fetch_errors[0] = ErrorCode::kNotLeaderOrFollower;
  f.consumer->assign({{{"t", 0}, 0}});
  f.client->request_metadata();
  f.executor.settle();
  CHECK(f.read.empty());
  f.executor.advance(ms(500));
  CHECK(f.read == std::vector<std::string>{"0:0=x"});
}

TEST_CASE("a consumer returns to the leader if its preferred replica fails") {
  ConsumerFixture f({.rack = "r"});
  f.brokers.cluster.brokers.push_back({1, "b1", 1001, "r"});
  std::vector<ConnId> asked;
  f.brokers.on<kafka::FetchRequest, kafka::FetchResponse>(
      [&](const kafka::FetchRequest&, int16_t) -> std::optional<kafka::FetchResponse> {
        asked.push_back(f.brokers.last_request.conn);
        if (asked.size() > 2) return std::nullopt;
        kafka::FetchResponse response;
        response.responses.emplace_back().topic = "t";
        auto& partition = response.responses[0].partitions.emplace_back();
        if (asked.size() == 1) partition.preferred_read_replica = 1;
        if (asked.size() == 2) partition.error_code = ErrorCode::kNotLeaderOrFollower;
        return response;
      });
  f.consumer->assign({{{"t", 0}, 0}});
  f.client->request_metadata();
  f.executor.advance(ms(1000));
  REQUIRE(asked.size() == 3);
  CHECK(asked[1] != asked[0]);
  CHECK(asked[2] == asked[0]);
}

TEST_CASE("a consumer returns to the leader if its preferred replica is unreachable") {
  ConsumerFixture f({.rack = "r"});
  f.brokers.cluster.brokers.push_back({1, "b1", 1001, "r"});
  f.connector.refuse = [](const std::string& host, uint16_t) { return host == "b1"; };
  int fetches = 0;
  f.brokers.on<kafka::FetchRequest, kafka::FetchResponse>(
      [&](const auto&, int16_t) -> std::optional<kafka::FetchResponse> {
        if (++fetches > 1) return std::nullopt;
        kafka::FetchResponse response;
        response.responses.emplace_back().topic = "t";
        response.responses[0].partitions.emplace_back().preferred_read_replica = 1;
        return response;
      });
  f.consumer->assign({{{"t", 0}, 0}});
  f.executor.advance(ms(1000));
  CHECK(fetches == 2);
}

TEST_CASE("a fetch error is a stall if it lasts, but not while the broker holds the retry") {
  bool lasts = false;
  SUBCASE("once") {}
  SUBCASE("always") { lasts = true; }

  ConsumerFixture f;
  int fetches = 0;
  f.brokers.on<kafka::FetchRequest, kafka::FetchResponse>(
      [&](const auto&, int16_t) -> std::optional<kafka::FetchResponse> {
        if (++fetches > 1 && !lasts) return std::nullopt;
        kafka::FetchResponse response;
        response.responses.emplace_back().topic = "t";
        response.responses[0].partitions.emplace_back().error_code = ErrorCode::kFencedLeaderEpoch;
        return response;
      });
  f.consumer->assign({{{"t", 0}, 0}});
  f.executor.advance(ms(400));
  REQUIRE(fetches >= 2);
  CHECK(f.client->waits({}).empty());
  if (!lasts) return;

  f.executor.advance(ms(2600));
  const auto waits = f.client->waits(ms(2000));
  REQUIRE(waits.size() == 1);
  CHECK(waits[0].error == ErrorCode::kFencedLeaderEpoch);

  // The same error in a new epoch is a new one.
  ++f.brokers.cluster.topics.at(0).partitions.at(0).leader_epoch;
  f.executor.advance(ms(400));
  CHECK(f.client->waits({}).empty());
}

TEST_CASE("with the largest max.poll.interval.ms, a join outlasts request.timeout.ms") {
  ConsumerFixture f({.group = {.rebalance_timeout_ms = INT32_MAX}});
  f.others_join = false;
  f.consumer->subscribe({"t"});
  f.executor.advance(2 * ms(f.client->config().request_timeout_ms));
  CHECK(f.joins == 1);
}

TEST_CASE("CORRUPT_MESSAGE in a fetch response fails the consumer") {
  ConsumerFixture f;
  f.fetch_errors[0] = ErrorCode::kCorruptMessage;
  f.consumer->assign({{{"t", 0}, 0}});
  f.executor.advance(ms(500));
  CHECK(f.failures == std::vector<std::string>{"org.apache.kafka.common.KafkaException"});
}

TEST_CASE("a consumer commits before it rejoins, and rejoins after UNKNOWN_MEMBER_ID") {
  ConsumerFixture f({.reset = OffsetReset::kEarliest});
  f.data[{0, 0}] = batch_of(0, {"a"});
  f.consumer->subscribe({"t"});
  f.executor.advance(ms(500));
  CHECK(f.joins == 1);
  f.heartbeat_error = ErrorCode::kRebalanceInProgress;
  f.executor.advance(ms(3200));
  CHECK(f.joins == 2);
  CHECK(f.committed[0] == 1);
  f.heartbeat_error = ErrorCode::kUnknownMemberId;
  f.executor.advance(ms(3500));
  CHECK(f.joins == 3);
  CHECK(f.assignments.back().size() == 2);
  CHECK(f.read == std::vector<std::string>{"0:0=a"});
}

// Makes the coordinator treat the consumer as a static member and its leader. Returns the member ids that it sends.
std::shared_ptr<std::vector<std::string>> serve_static_joins(ConsumerFixture& f, bool skip_assignment) {
  auto ids = std::make_shared<std::vector<std::string>>();
  f.brokers.on<kafka::JoinGroupRequest, kafka::JoinGroupResponse>([=](const kafka::JoinGroupRequest& r, int16_t) {
    ids->push_back(r.member_id);
    kafka::JoinGroupResponse response;
    response.protocol_type = "consumer";
    response.protocol_name = r.protocols[0].name;
    response.generation_id = static_cast<int32_t>(ids->size());
    response.leader = response.member_id = "m1";
    response.skip_assignment = skip_assignment;
    response.members.push_back({"m1", r.group_instance_id, r.protocols[0].metadata});
    return response;
  });
  return ids;
}

TEST_CASE("a static member whose session has expired rejoins without its member id") {
  ConsumerFixture f({.group = {.group_id = "g", .instance_id = "a"}});
  const auto ids = serve_static_joins(f, /*skip_assignment=*/false);
  f.consumer->subscribe({"t"});
  f.executor.advance(ms(500));
  f.heartbeat_error = ErrorCode::kUnknownMemberId;
  f.executor.advance(ms(3500));
  CHECK(*ids == std::vector<std::string>{"", ""});
}

TEST_CASE("a static leader that skips the assignment rebalances for a new partition") {
  ConsumerFixture f({.group = {.group_id = "g", .instance_id = "a"}});
  const auto ids = serve_static_joins(f, /*skip_assignment=*/true);
  f.consumer->subscribe({"t"});
  f.executor.advance(ms(500));
  REQUIRE(ids->size() == 1);

  auto& partitions = f.brokers.cluster.topics.at(0).partitions;
  partitions.push_back(partitions.back());
  partitions.back().partition_index = 2;
  f.client->request_metadata();
  f.executor.advance(ms(500));
  CHECK(ids->size() == 2);
}

TEST_CASE("a new topic that matches the subscription pattern triggers a rebalance") {
  ConsumerFixture f({.reset = OffsetReset::kEarliest});
  f.consumer->subscribe_matching([](const std::string& name) { return name.starts_with("t"); });
  f.executor.advance(ms(500));
  REQUIRE(f.joins == 1);
  CHECK(f.assignments.back().size() == 2);
  f.brokers.add_topic("t2", 1);
  f.client->request_metadata();
  f.executor.advance(ms(500));
  CHECK(f.joins == 2);
  CHECK(f.assignments.back().size() == 3);
}

TEST_CASE("a rebalance makes a consumer with a pattern look for new topics") {
  ConsumerFixture f;
  f.consumer->subscribe_matching([](const std::string&) { return true; });
  f.executor.advance(ms(500));
  f.brokers.add_topic("t2", 1);
  f.heartbeat_error = ErrorCode::kRebalanceInProgress;
  f.executor.advance(ms(3500));
  CHECK(f.assignments.back().size() == 3);
}

TEST_CASE("a metadata change during SyncGroup triggers another rebalance") {
  ConsumerFixture f({.reset = OffsetReset::kEarliest});
  bool grown = false;
  f.brokers.on<kafka::SyncGroupRequest, kafka::SyncGroupResponse>(
      [&](const kafka::SyncGroupRequest& r, int16_t) -> std::optional<kafka::SyncGroupResponse> {
        kafka::SyncGroupResponse response;
        for (const auto& a : r.assignments) response.assignment = a.assignment.detach();
        if (std::exchange(grown, true)) return response;
        auto& partitions = f.brokers.cluster.topics.at(0).partitions;
        partitions.push_back(partitions.back());
        partitions.back().partition_index = 2;
        f.brokers.add_topic("other", 1);
        f.client->add_topic("other");  // the Metadata response arrives first
        f.executor.after(ms(20), [&f, response, asked = f.brokers.last_request] {
          f.brokers.reply(asked.conn, asked.id, asked.version, response);
        });
        return std::nullopt;
      });
  f.consumer->subscribe({"t"});
  f.executor.advance(ms(500));
  CHECK(f.joins == 2);
  CHECK(f.assignments.back().size() == 3);
}

TEST_CASE("fetching pauses while the buffer is full") {
  ConsumerFixture f({.reset = OffsetReset::kEarliest, .buffer_bytes_max = 10});
  f.auto_release = false;
  f.data[{0, 0}] = batch_of(0, {"a"});
  f.data[{0, 1}] = batch_of(1, {"b"});
  f.consumer->assign({{{"t", 0}, 0}});
  f.client->request_metadata();
  f.executor.advance(ms(1000));
  CHECK(f.read.size() == 1);
  f.consumer->release({"t", 0}, 1000, 1);
  f.executor.advance(ms(100));
  CHECK(f.read.size() == 2);
}

TEST_CASE("subscribing to an invalid topic name fails the consumer") {
  ConsumerFixture f;
  f.brokers.add_topic("no good", 0);
  f.brokers.cluster.topics.back().error_code = ErrorCode::kInvalidTopicException;
  f.consumer->subscribe({"t", "no good"});
  f.executor.advance(ms(5000));
  CHECK(f.failures == std::vector<std::string>{"org.apache.kafka.common.errors.InvalidTopicException"});
}

TEST_CASE("subscribing without a group id fails") {
  ConsumerFixture f;
  std::vector<std::string> failures;
  Consumer consumer(*f.client, ConsumerConfig{});
  consumer.set_failure_listener([&](const ConsumerFailure& e) { failures.push_back(e.exception + ": " + e.message); });
  consumer.subscribe({"t"});
  f.executor.advance(ms(100));
  CHECK(failures == std::vector<std::string>{
                        "org.apache.kafka.common.errors.InvalidGroupIdException: The configured groupId is invalid."});
  bool closed = false;
  consumer.close([&] { closed = true; });
  f.executor.advance(ms(100));
  CHECK(closed);
}

TEST_CASE("a corrupt batch is reported with its offset unless CRC checks are disabled") {
  Slice bytes = batch_of(4, {"hello"});
  bytes.mutable_bytes()[bytes.size() - 2] ^= std::byte{1};
  FetchedChunk chunk;
  chunk.tp = {"t", 0};
  chunk.records = bytes;
  chunk.from = 4;
  RecordReader strict(true);
  const std::string error = failure_text(strict.read(chunk, [](const auto&) { return true; }));
  CHECK(
      error.starts_with("Record batch for partition t-0 at offset 4 is invalid, cause: Record is corrupt (stored crc"));
  RecordReader lenient(false);
  int records = 0;
  CHECK(lenient.read(chunk, [&](const auto&) { return ++records > 0; }));
  CHECK(records == 1);
}

TEST_CASE("read_committed leaves aborted transactions and markers out") {
  const auto transactional = [](Offset base, int64_t producer, const std::string& value) {
    kafka::BatchBuilder b(
        {.base_offset = base, .producer_id = producer, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
    b.append(1, std::nullopt, as_bytes(value));
    return *b.build();
  };
  Buffer all;
  for (const Slice& s :
       {transactional(0, 1, "aborted"), transactional(1, 2, "committed"),
        kafka::build_end_txn_marker(2, 1, 0, 1, 0, {kafka::ControlType::kAbort, 0}), transactional(3, 1, "later"),
        kafka::build_end_txn_marker(4, 1, 0, 2, 0, {kafka::ControlType::kCommit, 0})}) {
    all.raw(s.bytes());
  }
  FetchedChunk chunk;
  chunk.tp = {"t", 0};
  chunk.records = all.to_slice();
  chunk.aborted = {{1, 0}};
  const auto values = [&](bool committed) {
    chunk.read_committed = committed;
    std::vector<std::string> out;
    RecordReader reader(true);
    CHECK(reader
              .read(chunk,
                    [&](const ConsumedRecord& r) {
                      out.emplace_back(as_text(r.value));
                      return true;
                    })
              .has_value());
    return out;
  };
  CHECK(values(false) == std::vector<std::string>{"aborted", "committed", "later"});
  CHECK(values(true) == std::vector<std::string>{"committed", "later"});
  CHECK(end_of_records(chunk.records.bytes(), 0) == 5);
}

}  // namespace
}  // namespace kz::client
