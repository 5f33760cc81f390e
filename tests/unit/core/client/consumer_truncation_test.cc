// Consumer: positions in a log that is truncated by an unclean election, or whose topic is created again.
// Rules: OffsetFetcher.java, SubscriptionState.java @ 3.9.1; KIP-320.
#include <doctest/doctest.h>

#include "tests/unit/core/client/consumer_fixture.h"

namespace kz::client {
namespace {

// Serves t-0 from a log with one record in each batch, and checks epochs as a leader does.
struct EpochLog : test::ConsumerFixture {
  std::vector<LeaderEpoch> records;  // the epoch of each offset
  LeaderEpoch epoch = 1;
  size_t unreleased_bytes = 0;
  ConnId leader_conn = 0;  // the first fetch goes to the leader

  explicit EpochLog(ConsumerConfig config = {.reset = OffsetReset::kEarliest}) : ConsumerFixture(std::move(config)) {
    brokers.cluster.topics.at(0).partitions.resize(1);
    brokers.on<kafka::FetchRequest, kafka::FetchResponse>([this](const kafka::FetchRequest& request, int16_t) {
      executor.after(ms(10), [this, request, asked = brokers.last_request] {
        kafka::FetchResponse response;
        response.responses.emplace_back().topic = "t";
        response.responses[0].partitions.push_back(serve(request, asked.conn));
        brokers.reply(asked.conn, asked.id, asked.version, response);
      });
      return std::optional<kafka::FetchResponse>();
    });
  }

  kafka::FetchResponse::PartitionData serve(const kafka::FetchRequest& request, ConnId conn) {
    const auto& wanted = request.topics.at(0).partitions.at(0);
    if (leader_conn == 0) leader_conn = conn;
    kafka::FetchResponse::PartitionData out;
    const Offset epoch_end = std::ranges::upper_bound(records, wanted.last_fetched_epoch) - records.begin();
    if (wanted.current_leader_epoch != epoch) {
      out.error_code = kafka::ErrorCode::kFencedLeaderEpoch;
    } else if (!request.rack_id.empty() && conn == leader_conn) {
      out.preferred_read_replica = 1;
    } else if (wanted.last_fetched_epoch >= 0 && wanted.last_fetched_epoch <= epoch &&
               epoch_end < wanted.fetch_offset) {
      out.diverging_epoch = {wanted.last_fetched_epoch, epoch_end};
    } else if (wanted.last_fetched_epoch > epoch || wanted.fetch_offset > std::ssize(records)) {
      out.error_code = kafka::ErrorCode::kOffsetOutOfRange;
    } else if (wanted.fetch_offset < std::ssize(records)) {
      const LeaderEpoch record_epoch = records[static_cast<size_t>(wanted.fetch_offset)];
      kafka::BatchBuilder batch({.base_offset = wanted.fetch_offset, .leader_epoch = record_epoch});
      batch.append(1, std::nullopt, as_bytes(std::to_string(record_epoch)));
      const Slice bytes = *batch.build();
      out.records = bytes;
      unreleased_bytes += bytes.size();
    }
    return out;
  }

  void set_log(LeaderEpoch leader_epoch, std::vector<LeaderEpoch> epochs) {
    epoch = brokers.cluster.topics.at(0).partitions.at(0).leader_epoch = leader_epoch;
    records = std::move(epochs);
  }

  // Returns the records that arrive within a second, as "partition:offset=epoch".
  std::vector<std::string> consume() {
    consumer->subscribe({"t"});
    executor.advance(ms(1000));
    return std::exchange(read, {});
  }

  std::pair<Offset, LeaderEpoch> commit() {
    consumer->commit_released([](bool) {});
    executor.advance(ms(10));
    return {committed.at(0), committed_epochs.at(0)};
  }
};

using ReadRecords = std::vector<std::string>;
using OffsetAndEpoch = std::pair<Offset, LeaderEpoch>;

TEST_CASE("after an unclean election the consumer continues where the logs diverge") {
  for (const OffsetReset reset : {OffsetReset::kEarliest, OffsetReset::kLatest}) {
    EpochLog f({.reset = reset});
    f.set_log(1, {1, 1, 1});
    REQUIRE(f.consume().size() == 3);
    f.set_log(2, {1, 2, 2, 2});
    CHECK(f.consume() == ReadRecords{"0:1=2", "0:2=2", "0:3=2"});
    CHECK(f.commit() == OffsetAndEpoch{4, 2});
  }
}

TEST_CASE("the leader confirms a truncation that the preferred replica reports") {
  EpochLog f({.reset = OffsetReset::kEarliest, .rack = "r"});
  f.brokers.cluster.brokers.push_back({1, "b1", 1001, "r"});
  f.set_log(1, {1, 1});
  REQUIRE(f.consume().size() == 2);
  f.set_log(2, {1, 2, 2});
  CHECK(f.consume() == ReadRecords{"0:1=2", "0:2=2"});
}

TEST_CASE("a log whose epochs exceed the leader's is read once") {
  EpochLog f;
  f.set_log(1, {5, 5});
  CHECK(f.consume() == ReadRecords{"0:0=5", "0:1=5"});
}

TEST_CASE("a clean election repeats nothing") {
  EpochLog f;
  f.set_log(1, {1, 1});
  REQUIRE(f.consume().size() == 2);
  f.set_log(2, {1, 1, 1, 2});
  CHECK(f.consume() == ReadRecords{"0:2=1", "0:3=2"});
}

TEST_CASE("a truncation fails a consumer without a reset policy") {
  EpochLog f({.reset = OffsetReset::kNone});
  f.committed[0] = 0;
  f.set_log(1, {1, 1});
  REQUIRE(f.consume().size() == 2);
  f.set_log(2, {1, 2, 2});
  CHECK(f.consume().empty());
  CHECK(f.failures == std::vector<std::string>{"org.apache.kafka.clients.consumer.LogTruncationException"});
}

TEST_CASE("a committed offset is validated by its epoch") {
  EpochLog f;
  f.committed[0] = 3;
  f.committed_epochs[0] = 1;
  f.set_log(2, {1, 1, 2, 2});
  CHECK(f.consume() == ReadRecords{"0:2=2", "0:3=2"});
}

TEST_CASE("a committed offset waits for metadata that knows its epoch, but not for ever") {
  for (const bool catches_up : {true, false}) {
    EpochLog f;
    f.committed[0] = 2;
    f.committed_epochs[0] = 2;
    f.set_log(1, {1, 1, 1});
    CHECK(f.consume().empty());
    catches_up ? f.set_log(2, {1, 2, 2}) : f.executor.advance(ms(30000));
    CHECK(f.consume() == ReadRecords{catches_up ? "0:2=2" : "0:2=1"});
  }
}

TEST_CASE("a commit has the epoch of the last released record") {
  EpochLog f;
  f.auto_release = false;
  f.set_log(3, {1, 1, 2, 3});
  REQUIRE(f.consume().size() == 4);
  f.consumer->release({"t", 0}, 0, 2);
  CHECK(f.commit() == OffsetAndEpoch{2, 1});
  f.consumer->release({"t", 0}, 0, 3);
  CHECK(f.commit() == OffsetAndEpoch{3, 2});
}

TEST_CASE("a position moves back only when the application has released its chunks") {
  for (const bool recreated : {false, true}) {
    EpochLog f;
    f.auto_release = false;
    f.set_log(1, {1, 1, 1});
    REQUIRE(f.consume().size() == 3);
    const uint64_t generation = f.consumer->generation({"t", 0});
    recreated ? f.set_log(1, {1}) : f.set_log(2, {2});
    CHECK(f.consume().empty());

    f.consumer->release({"t", 0}, f.unreleased_bytes, 3);
    CHECK(f.consume().size() == 1);
    CHECK(f.consumer->generation({"t", 0}) != generation);
    CHECK(f.commit().first == 0);
  }
}

TEST_CASE("manual commits follow a topic that was created again") {
  EpochLog f({.reset = OffsetReset::kEarliest, .auto_commit = false});
  f.set_log(1, {1, 1, 1});
  REQUIRE(f.consume().size() == 3);
  REQUIRE(f.commit().first == 3);
  f.committed.clear();
  f.set_log(1, {1});
  CHECK(f.consume() == ReadRecords{"0:0=1"});
  CHECK(f.commit() == OffsetAndEpoch{1, 1});
}

TEST_CASE("a broker without Fetch version 12 gets no epoch") {
  EpochLog f;
  f.brokers.max_version[kafka::FetchRequest::kApiKey] = 11;
  f.set_log(1, {1, 1});
  CHECK(f.consume().size() == 2);
}

}  // namespace
}  // namespace kz::client
