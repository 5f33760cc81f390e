// Incremental fetch sessions against the rules of FetchSession.scala @ 3.4.0 and KIP-227.
#include "core/broker/replica/fetch_session.h"

#include "core/kafka/message/produce.h"
#include "tests/unit/core/broker/api/data_fixture.h"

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

TEST_CASE("a fetcher that has truncated or learned a leader epoch gets the high watermark again") {
  SessionFixture f;
  f.append(0);
  auto diverged = fetch_at(0, 2);
  diverged.last_fetched_epoch = 0;
  const auto first = f.fetch(request(0, 0, {diverged}));
  REQUIRE(first.responses.at(0).partitions.at(0).diverging_epoch.end_offset == 1);
  auto at_end = fetch_at(0, 1);
  CHECK(partitions_of(f.fetch(request(first.session_id, 1, {at_end}))) == Ints{0});
  CHECK(partitions_of(f.fetch(request(first.session_id, 2, {at_end}))) == Ints{});
  at_end.current_leader_epoch = 0;
  CHECK(partitions_of(f.fetch(request(first.session_id, 3, {at_end}))) == Ints{0});
  at_end.last_fetched_epoch = 0;
  CHECK(partitions_of(f.fetch(request(first.session_id, 4, {at_end}))) == Ints{});
  at_end.last_fetched_epoch = -1;  // a truncation has removed only an epoch without records
  CHECK(partitions_of(f.fetch(request(first.session_id, 5, {at_end}))) == Ints{0});
}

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
  f.broker->replicas().wake_offline();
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

TEST_CASE("a session serves one request at a time") {
  SessionFixture f;
  const int32_t id = f.fetch(request(0, 0, {fetch_at(0, 0)})).session_id;
  FetchRequest wait = request(id, 1, {});
  wait.max_wait_ms = 500;
  const auto first = f.send(wait, 12, "c", 1);
  CHECK(f.call<FetchResponse>(request(id, 2, {}), 12, "c", 2).error_code == ErrorCode::kInvalidFetchSessionEpoch);
  f.reactor.advance(ms(500));
  CHECK(f.decode<FetchResponse>(*first, 12).error_code == ErrorCode::kNone);
  CHECK(f.call<FetchResponse>(request(id, 2, {}), 12, "c", 2).error_code == ErrorCode::kNone);
}

// A session of partitions 0 and 1 in which both are idle.
struct IdleSession : SessionFixture {
  explicit IdleSession(BrokerId replica) : replica_id(replica) {
    if (replica >= 0) {
      make_topic("t", 3, {1, 2}, {kSelf, replica}, 1);
      register_peer(replica);
    }
    id = fetch(next({fetch_at(0, 0), fetch_at(1, 0)})).session_id;
    fetch(next());
  }
  FetchRequest next(std::vector<FetchRequest::FetchPartition> partitions = {}, int32_t max_wait_ms = 0) {
    FetchRequest r = request(id, epoch++, std::move(partitions));
    r.replica_id = replica_id;
    r.max_wait_ms = max_wait_ms;
    return r;
  }
  Partition& partition(int32_t number) { return *broker->replicas().find("t", number); }
  BrokerId replica_id;
  int32_t id = 0, epoch = 0;
};

TEST_CASE("a fetch does not visit the idle partitions of its session") {
  for (const BrokerId replica : {-1, 8}) {
    IdleSession f(replica);
    f.store.log("t", 0).visits = 0;
    for (Offset offset = 0; offset < 5; ++offset) {
      const auto waiting = f.send(f.next({fetch_at(1, offset)}, 500), 12);
      REQUIRE(waiting->pending());
      f.append(1);
      f.reactor.run();
      CHECK(partitions_of(f.decode<FetchResponse>(*waiting, 12)) == Ints{1});
    }
    CHECK(f.store.log("t", 0).visits == 0);
  }
}

// A session that reads partition 0, and takes 1 ms from a response to its next request.
struct ReadingSession : IdleSession {
  using IdleSession::IdleSession;
  auto send_next() {
    reactor.advance(ms(1));
    return send(next({fetch_at(0, offset)}, 500), 12);
  }
  Duration time_until_response(const auto& outcome) {
    const TimePoint start = reactor.now().mono;
    for (reactor.run(); outcome->pending();) reactor.advance(ms(1));
    offset = partition(0).log().log_end_offset();
    return reactor.now().mono - start;
  }
  // Appends a record during each of many round trips. Returns the wait of the last request.
  Duration keep_busy() {
    Duration wait{};
    for (int round = 0; round < 30; ++round) {
      append(0);
      wait = time_until_response(send_next());
    }
    return wait;
  }
  // Appends a record after a request has arrived. Returns how long the response then takes.
  Duration append_after_request() {
    const auto outcome = send_next();
    append(0);
    return time_until_response(outcome);
  }
  Offset offset = 0;
};

TEST_CASE("the fetch of a busy follower lingers") {
  ReadingSession f(8);
  const Duration wait = f.keep_busy();
  CHECK(wait >= ms(1));
  CHECK(wait <= ms(2));

  SUBCASE("it acknowledges at once, and collects the records that arrive meanwhile") {
    f.append(0);
    const auto outcome = f.send_next();
    CHECK(f.partition(0).log().high_watermark() == f.offset);
    f.append(1);
    f.time_until_response(outcome);
    CHECK(partitions_of(f.decode<FetchResponse>(*outcome, 12)).size() == 2);
  }
  SUBCASE("a full batch ends the linger") {
    const auto outcome = f.send_next();
    while (f.partition(1).log().size_bytes() < FetchLinger::kBatchBytes) f.append(1);
    CHECK(f.time_until_response(outcome) == ms(0));
  }
  SUBCASE("a new leader epoch ends it, without the records that were read before") {
    f.append(0);
    auto in_epoch = fetch_at(0, f.offset);
    in_epoch.current_leader_epoch = 1;
    const auto outcome = f.send(f.next({in_epoch}, 500), 12);
    REQUIRE(outcome->pending());
    f.make_topic("t", 3, {1, 2}, {f.kSelf, 8}, 2);
    CHECK(f.time_until_response(outcome) == ms(0));
    const auto response = f.decode<FetchResponse>(*outcome, 12);
    const auto& data = response.responses.at(0).partitions.back();
    CHECK(data.error_code == ErrorCode::kFencedLeaderEpoch);
    CHECK(data.records.size() == 0);
  }
  SUBCASE("max_wait_ms limits it") {
    f.append(0);
    CHECK(f.time_until_response(f.send(f.next({fetch_at(0, f.offset)}, 1), 12)) == ms(1));
  }
  SUBCASE("a record after its end does not wait") {
    const auto outcome = f.send_next();
    f.reactor.advance(ms(2));
    REQUIRE(outcome->pending());
    f.append(0);
    CHECK(f.time_until_response(outcome) == ms(0));
  }
  SUBCASE("a long poll without records keeps its length, and ends the lingering") {
    CHECK(f.time_until_response(f.send_next()) == ms(500));
    CHECK(f.append_after_request() == ms(0));
  }
  SUBCASE("it fades when only a producer is left that waits for each acknowledgment") {
    for (int round = 0; round < 20; ++round) f.append_after_request();
    for (int round = 0; round < 20; ++round) CHECK(f.append_after_request() == ms(0));
  }
}

TEST_CASE("a consumer's fetch never lingers, nor does that of a follower that keeps up") {
  CHECK(ReadingSession(-1).keep_busy() == ms(0));
  ReadingSession f(8);
  for (int round = 0; round < 30; ++round) CHECK(f.append_after_request() == ms(0));
}

TEST_CASE("the lingers of two followers end together, and are limited on a slow network") {
  std::vector<TimePoint> ends;
  for (const int64_t phase_ns : {100'000, 900'000}) {
    FetchLinger linger;
    TimePoint now{phase_ns};
    Duration wait{};
    for (int round = 0; round < 30; ++round) {
      linger.on_response(now, true);
      now = now + ms(100);
      wait = linger.on_request(now, true);
      CHECK(wait <= ms(2));
    }
    ends.push_back(now + wait);
  }
  CHECK(ends[0] == ends[1]);
}

TEST_CASE("the requests of a session keep the follower of an idle partition in sync") {
  IdleSession f(8);
  CHECK_FALSE(f.partition(0).maybe_shrink_isr(f.reactor.now().mono));
  f.reactor.advance(ms(4000));
  f.fetch(f.next());
  const TimePoint caught_up = f.reactor.now().mono;
  f.append(0);
  f.reactor.advance(ms(500));
  FetchRequest forget = f.next();  // the follower goes on fetching, but not this partition
  forget.forgotten_topics_data.push_back({"t", {1, 2}, {0}});
  f.fetch(forget);
  CHECK_FALSE(f.partition(0).maybe_shrink_isr(caught_up + ms(30'000)));
  CHECK(f.partition(0).maybe_shrink_isr(caught_up + ms(30'001)));
}

TEST_CASE("the follower of an idle partition rejoins the ISR with its next request, not with a waiting one") {
  IdleSession f(8);
  const auto waiting = f.send(f.next({}, 500), 12);
  const IsrChange state{{"t", 0}, {}, 1, 1, {}};
  f.partition(0).on_isr_committed(1, 1, {f.kSelf}, f.reactor.now().mono);
  f.reactor.advance(ms(500));
  CHECK_FALSE(f.partition(0).pending_isr_change(state));
  f.fetch(f.next());
  CHECK(f.partition(0).pending_isr_change(state));
}

TEST_CASE("an idle partition reports the log start offset after retention") {
  IdleSession f(-1);
  f.append(0);
  f.fetch(f.next({fetch_at(0, 1)}));
  REQUIRE(f.store.log("t", 0).set_log_start_offset(1));
  Ints reported;
  for (int second = 0; second < 10; ++second) {
    f.reactor.advance(ms(1000));
    for (const int32_t partition : partitions_of(f.fetch(f.next()))) reported.push_back(partition);
  }
  CHECK(reported == Ints{0});
}

TEST_CASE("a revoked ACL is reported for idle partitions at once") {
  SessionFixture f({{"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                    {"allow.everyone.if.no.acl.found", "true"}});
  const int32_t id = f.fetch(request(0, 0, {fetch_at(0, 0)})).session_id;
  CHECK(partitions_of(f.fetch(request(id, 1, {}))) == Ints{});
  f.broker->security().authorizer()->set(
      {kafka::ResourceType::kTopic, kafka::PatternType::kLiteral, "t"},
      {{"User:other", "*", kafka::AclOperation::kRead, kafka::AclPermission::kAllow}});
  const auto response = f.fetch(request(id, 2, {}));
  REQUIRE(partitions_of(response) == Ints{0});
  CHECK(response.responses[0].partitions[0].error_code == ErrorCode::kTopicAuthorizationFailed);
}

TEST_CASE("a fetch that lists a partition many times does not wait") {
  SessionFixture f;
  FetchRequest r = request(0, 0, std::vector(100, fetch_at(0, 0)));
  r.max_wait_ms = 500;
  CHECK_FALSE(f.send(r, 12)->pending());
}

TEST_CASE("an abandoned session does not keep a deleted log open") {
  IdleSession f(-1);
  const std::weak_ptr<PartitionLog> log = f.store.find({"t", 0});
  f.broker->replicas().stop_replicas({f.kSelf, 0, {{{"t", 0}, -2, true}}});
  CHECK(log.expired());
}

TEST_CASE("a fetch of records that are not in the page cache") {
  IdleSession f(-1);
  FakeLog& cold = f.store.log("t", 0);
  f.append(0);
  cold.cold = true;
  const auto with_records = [&](const RequestOutcome& outcome) {
    FetchResponse response = f.decode<FetchResponse>(outcome, 12);
    for (auto& topic : response.responses) {
      for (const auto& p : topic.partitions) CHECK(p.error_code == ErrorCode::kNone);
      std::erase_if(topic.partitions, [](const auto& p) { return p.records.size() == 0; });
    }
    return partitions_of(response);
  };
  SUBCASE("does not delay the other partitions of a long poll") {
    f.append(1);
    CHECK(with_records(*f.send(f.next({}, 500), 12)) == Ints{1});
    cold.finish_prefetch();
    CHECK(with_records(*f.send(f.next({fetch_at(1, 1)}, 500), 12)) == Ints{0});
  }
  SUBCASE("returns all partitions if it is not a long poll") {
    f.append(1);
    const auto outcome = f.send(f.next(), 12);
    f.reactor.advance(ms(900));
    cold.finish_prefetch();
    f.reactor.run();
    CHECK(with_records(*outcome) == Ints{0, 1});
  }
  SUBCASE("waits for a hung disk for one second") {
    const auto outcome = f.send(f.next({}, 100), 12);
    f.reactor.advance(ms(999));
    CHECK(outcome->pending());
    f.reactor.advance(ms(1));
    CHECK(with_records(*outcome) == Ints{});
  }
}

TEST_CASE("eviction prefers idle sessions, then small ones, and followers may evict consumers") {
  FetchSessionCache sessions(2, 1, RequestLimits{}.fetch_sessions);
  TimePoint now{1'000'000'000'000};
  const auto open = [&](int count, int32_t replica) {
    FetchRequest r = request(0, 0, {});
    r.replica_id = replica;
    r.topics.push_back({"t", {}, {}});
    for (int32_t i = 0; i < count; ++i) r.topics[0].partitions.push_back(fetch_at(i, 0));
    auto lease = sessions.begin(r, 12, now);
    REQUIRE(lease.has_value());
    return sessions.finish(std::move(*lease), replica >= 0, now);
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

TEST_CASE("topic ids crafted to collide do not slow down a session" * doctest::timeout(120) *
          doctest::test_suite("slow")) {
  FetchRequest many;
  for (uint64_t high = 1; high <= 400'000; ++high) many.topics.push_back({"", {high, 1}, {fetch_at(0, 0)}});
  FetchSession session(many);
  session.build_index();
  CHECK(session.size() == many.topics.size());
}

}  // namespace kz::broker::test
