// Incremental fetch sessions against the rules of FetchSession.scala @ 3.4.0 and KIP-227.
#include "core/broker/replica/fetch_session.h"

#include "core/kafka/message/produce.h"
#include "tests/unit/broker/data/data_fixture.h"

namespace kz::broker::test {
namespace {

using kafka::ErrorCode;
using kafka::FetchRequest;
using kafka::FetchResponse;

FetchRequest::FetchPartition fetch_at(int32_t partition, Offset offset) {
  FetchRequest::FetchPartition p;
  p.partition = partition;
  p.fetch_offset = offset;
  p.partition_max_bytes = 1 << 20;
  return p;
}
FetchRequest request(int32_t id, int32_t epoch, std::vector<FetchRequest::FetchPartition> partitions) {
  FetchRequest r;
  r.replica_id = -1;
  r.min_bytes = 1;
  r.session_id = id;
  r.session_epoch = epoch;
  if (!partitions.empty()) r.topics.push_back({"t", {1, 2}, std::move(partitions)});
  return r;
}
std::vector<int32_t> partitions_of(const FetchResponse& response) {
  std::vector<int32_t> out;
  for (const auto& topic : response.responses) {
    for (const auto& p : topic.partitions) out.push_back(p.partition_index);
  }
  return out;
}
using Ints = std::vector<int32_t>;

struct SessionFixture : DataFixture {
  explicit SessionFixture(ConfigMap properties = {}) : DataFixture(std::move(properties)) { make_topic("t", 3); }
  FetchResponse fetch(const FetchRequest& r, int16_t version = 12) { return call<FetchResponse>(r, version); }
  void append(int32_t partition) {
    kafka::ProduceRequest produce;
    produce.acks = 1;
    produce.topic_data.push_back({"t", {{partition, batch({"x"})}}});
    call<kafka::ProduceResponse>(produce, 9, "producer", 99);
  }
};

TEST_CASE("an incremental fetch returns only changed partitions and rotates their order") {
  for (const int16_t version : std::initializer_list<int16_t>{7, 12, 13}) {
    SessionFixture f;
    const auto full = f.fetch(request(0, 0, {fetch_at(0, 0), fetch_at(1, 0), fetch_at(2, 0)}), version);
    const int32_t id = full.session_id;
    CHECK(id > 0);
    CHECK(partitions_of(full) == Ints{0, 1, 2});
    CHECK(partitions_of(f.fetch(request(id, 1, {}), version)) == Ints{});

    f.append(1);
    const auto one = f.fetch(request(id, 2, {}), version);
    CHECK(one.session_id == id);
    CHECK(partitions_of(one) == Ints{1});
    // Partition 1 returned data, so it moves to the end. The session keeps each fetch offset until it is changed.
    f.append(0);
    f.append(2);
    CHECK(partitions_of(f.fetch(request(id, 3, {}), version)) == Ints{0, 2, 1});
    CHECK(partitions_of(f.fetch(request(id, 4, {fetch_at(0, 1), fetch_at(1, 1)}), version)) == Ints{2});
    // A forgotten partition is no longer read. Forgetting the last one closes the session.
    FetchRequest forget = request(id, 5, {});
    forget.forgotten_topics_data.push_back({"t", {1, 2}, {2, 1}});
    CHECK(partitions_of(f.fetch(forget, version)) == Ints{});
    f.append(1);
    f.append(2);
    CHECK(partitions_of(f.fetch(request(id, 6, {}), version)) == Ints{});
    forget = request(id, 7, {});
    forget.forgotten_topics_data.push_back({"t", {1, 2}, {0}});
    CHECK(f.fetch(forget, version).session_id == 0);
    CHECK(f.broker->fetch_sessions().size() == 0);
  }
}

TEST_CASE("a waiting fetch of a session wakes for a partition that the request did not name") {
  SessionFixture f;
  const int32_t id = f.fetch(request(0, 0, {fetch_at(0, 0), fetch_at(1, 0)})).session_id;
  FetchRequest wait = request(id, 1, {});
  wait.max_wait_ms = 500;
  const auto outcome = f.send(wait, 12);
  REQUIRE(outcome->pending());
  f.append(1);
  f.reactor.run();
  CHECK(partitions_of(f.decode<FetchResponse>(*outcome, 12)) == Ints{1});
}

TEST_CASE("a partition is included once more after its error clears") {
  SessionFixture f;
  const int32_t id = f.fetch(request(0, 0, {fetch_at(0, 0), fetch_at(1, 0)})).session_id;
  f.store.log("t", 0).is_offline = true;
  CHECK(partitions_of(f.fetch(request(id, 1, {}))) == Ints{0});
  CHECK(partitions_of(f.fetch(request(id, 2, {}))) == Ints{0});
  f.store.log("t", 0).is_offline = false;
  CHECK(partitions_of(f.fetch(request(id, 3, {}))) == Ints{0});
  CHECK(partitions_of(f.fetch(request(id, 4, {}))) == Ints{});
}

TEST_CASE("a wrong session id, epoch or version fails the whole fetch; a full request closes the old session") {
  SessionFixture f;
  const auto rejected = [&](const FetchRequest& r, int16_t version, ErrorCode code) {
    const auto response = f.fetch(r, version);
    CHECK(response.error_code == code);
    CHECK(response.responses.empty());
  };
  const int32_t id = f.fetch(request(0, 0, {fetch_at(0, 0)})).session_id;
  rejected(request(id == 5 ? 6 : 5, 1, {}), 12, ErrorCode::kFetchSessionIdNotFound);
  rejected(request(id, 2, {}), 12, ErrorCode::kInvalidFetchSessionEpoch);
  rejected(request(id, 1, {}), 13, ErrorCode::kFetchSessionTopicIdError);
  CHECK(f.fetch(request(id, 1, {})).error_code == ErrorCode::kNone);
  rejected(request(id, 1, {}), 12, ErrorCode::kInvalidFetchSessionEpoch);
  CHECK(f.fetch(request(id, -1, {fetch_at(0, 0)})).session_id == 0);
  rejected(request(id, 2, {}), 12, ErrorCode::kFetchSessionIdNotFound);
  // Versions below 7 have no sessions.
  CHECK(f.fetch(request(0, 0, {fetch_at(0, 0)}), 6).session_id == 0);
  CHECK(f.broker->fetch_sessions().size() == 0);
}

TEST_CASE("a delayed fetch fails if a newer request advances its session's epoch") {
  SessionFixture f;
  const int32_t id = f.fetch(request(0, 0, {fetch_at(0, 0)})).session_id;
  FetchRequest wait = request(id, 1, {});
  wait.max_wait_ms = 500;
  const auto first = f.send(wait, 12, "c", 1);
  CHECK(f.call<FetchResponse>(request(id, 2, {}), 12, "c", 2).error_code == ErrorCode::kNone);
  f.reactor.advance(ms(500));
  CHECK(f.decode<FetchResponse>(*first, 12).error_code == ErrorCode::kInvalidFetchSessionEpoch);
}

TEST_CASE("eviction prefers idle sessions, then small ones, and followers may evict consumers") {
  FetchSessions sessions(2, 1, RequestLimits{}.fetch_sessions);
  TimePoint now{1'000'000'000'000};
  const auto open = [&](int count, int32_t replica) {
    FetchRequest r = request(0, 0, {});
    r.replica_id = replica;
    r.topics.push_back({"t", {}, {}});
    FetchResponse response;
    response.responses.push_back({"t", {}, {}});
    for (int32_t i = 0; i < count; ++i) {
      r.topics[0].partitions.push_back(fetch_at(i, 0));
      response.responses[0].partitions.emplace_back().partition_index = i;
    }
    const auto context = sessions.begin(r, 12, now);
    REQUIRE(context.has_value());
    sessions.finish(*context, r, response, 12, now);
    return response.session_id;
  };
  int32_t epoch = 0;
  const auto alive = [&](int32_t id) {
    FetchRequest r = request(id, ++epoch + 1000, {});
    return sessions.begin(r, 12, now).error() != ErrorCode::kFetchSessionIdNotFound;  // the wrong epoch changes nothing
  };
  const int32_t small = open(1, -1);
  const int32_t large = open(5, -1);
  CHECK(open(9, -1) == 0);  // both sessions are too new to evict
  const int32_t follower = open(1, 2);
  CHECK(follower != 0);
  CHECK_FALSE(alive(small));
  CHECK(alive(large));

  now = now + ms(100'000);
  FetchRequest used = request(large, 1, {});
  REQUIRE(sessions.begin(used, 12, now).has_value());
  now = now + ms(20'001);
  CHECK(open(1, -1) != 0);  // the follower was idle for more than two minutes
  CHECK_FALSE(alive(follower));
  CHECK(open(5, -1) == 0);  // old, but not smaller
  CHECK(open(6, -1) != 0);
  CHECK_FALSE(alive(large));
  CHECK(sessions.size() == 2);
}

TEST_CASE("the total size of all fetch sessions is limited") {
  SessionFixture f;
  const auto heavy = [](int32_t id, int32_t epoch, char letter) {
    FetchRequest r = request(id, epoch, {});
    r.topics.push_back({std::string(kafka::kStringBytesMax, letter), {}, {}});
    for (int32_t p = 0; p < 2100; ++p) r.topics[0].partitions.push_back(fetch_at(p, 0));
    return r;
  };
  const int32_t id = f.fetch(heavy(0, 0, 'a')).session_id;
  REQUIRE(id != 0);
  CHECK(f.fetch(heavy(0, 0, 'a')).session_id == 0);
  CHECK(f.fetch(heavy(id, 1, 'b')).error_code == ErrorCode::kFetchSessionIdNotFound);
  CHECK(f.broker->fetch_sessions().size() == 0);
}

}  // namespace

TEST_CASE("topic ids crafted to collide do not slow down a session" * doctest::timeout(120)) {
  FetchRequest many;
  for (uint64_t high = 1; high <= 400'000; ++high) many.topics.push_back({"", {high, 1}, {fetch_at(0, 0)}});
  FetchSession session(1, true);
  session.update(many);
  CHECK(session.size() == many.topics.size());
}

}  // namespace kz::broker::test
