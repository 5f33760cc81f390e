// Races between a replica's role changes and other threads. The log delays its jobs so that the test controls the
// interleaving.
#include "core/kafka/message/fetch.h"
#include "core/kafka/message/list_offsets.h"
#include "tests/unit/core/broker/api/data_fixture.h"

namespace kz::broker::test {
namespace {

using kafka::ErrorCode;

constexpr BrokerId kHere = DataFixture::kSelf;
constexpr BrokerId kPeer = 8;

struct RacingReplica : DataFixture {
  RacingReplica() {
    make_topic("t", 2, {1, 2}, {kHere, kPeer});
    register_peer(kPeer);
  }
  FakeLog& log() { return store.log("t", 0); }
  Partition& partition() { return *broker->replicas().find("t", 0); }
  void set_leader(BrokerId leader, LeaderEpoch epoch, const std::vector<BrokerId>& isr = {kHere, kPeer}) {
    LeaderAndIsrUpdate update;
    update.partitions.push_back({{"t", 0}, {1, 2}, 0, leader, epoch, isr, 0, {kHere, kPeer}, false});
    REQUIRE(broker->become_leader_or_follower(update).partitions.at(0).code == ErrorCode::kNone);
  }
  // Appends a record to the log without notifying the partition.
  void append_directly() {
    log().append_as_follower(batch({"a"}), 0, reactor.now(), [](const AppendResult&) {});
  }
  void truncate_log(Offset offset) {
    log().truncate_to(offset, 1, [](Status) {});
  }
  // Produces with acks=all to the first `partitions` partitions.
  void produce(size_t partitions = 1) {
    std::vector<AppendEntry> entries(partitions);
    for (size_t p = 0; p < partitions; ++p) entries[p] = {"t", static_cast<int32_t>(p), batch({"a"})};
    broker->replicas().append(reactor, {}, std::move(entries), reactor.now(),
                              [this](const std::vector<AppendOutcome>& all) { produced = all.at(0).code; });
  }
  std::shared_ptr<RequestOutcome> fetch(BrokerId replica, Offset offset, size_t min_bytes = 1, int8_t isolation = 0) {
    kafka::FetchRequest request;
    request.replica_id = replica;
    request.max_wait_ms = 500;
    request.min_bytes = static_cast<int32_t>(min_bytes);
    request.isolation_level = isolation;
    kafka::FetchRequest::FetchPartition p;
    p.fetch_offset = offset;
    p.last_fetched_epoch = replica >= 0 ? 0 : -1;
    p.partition_max_bytes = 1 << 20;
    request.topics.push_back({"t", {1, 2}, {p}});
    auto outcome = send(request, 12, "test", ++connections);
    reactor.run();
    return outcome;
  }
  static auto data(const RequestOutcome& outcome) {
    return decode<kafka::FetchResponse>(outcome, 12).responses.at(0).partitions.at(0);
  }

  std::optional<ErrorCode> produced;
  ConnId connections = 0;
};

TEST_CASE("a follower's fetch waits until the new leader's log has finished its pending job") {
  RacingReplica f;
  f.set_leader(kPeer, 1);
  f.append_directly();
  f.append_directly();
  f.log().busy = true;
  f.set_leader(kHere, 2);
  CHECK(!f.partition().end_offset_for_epoch(2, 0));
  SUBCASE("a truncation: the fetch does not acknowledge the records that replace the truncated ones") {
    const auto outcome = f.fetch(kPeer, 2);
    f.truncate_log(1);
    f.log().drain_queue();
    f.produce();
    f.reactor.run();
    CHECK(!f.produced);
    CHECK(RacingReplica::data(*outcome).diverging_epoch.end_offset == 1);
  }
  SUBCASE("an append: the fetch advances the high watermark without a retry") {
    const auto outcome = f.fetch(kPeer, 3);
    CHECK(outcome->pending());
    f.append_directly();
    f.log().drain_queue();
    f.reactor.run();
    CHECK(f.log().high_watermark() == 3);
  }
  SUBCASE("a slow job: the fetch returns no records and no error") {
    const auto outcome = f.fetch(kPeer, 1);
    f.reactor.advance(ms(500));
    CHECK(RacingReplica::data(*outcome).error_code == ErrorCode::kNone);
    CHECK(RacingReplica::data(*outcome).records.size() == 0);
  }
}

TEST_CASE("a new leader that is the only ISR member commits an append that was still in flight") {
  RacingReplica f;
  f.set_leader(kPeer, 1);
  f.log().busy = true;
  f.set_leader(kHere, 2, {kHere});
  f.append_directly();
  f.log().drain_queue();
  CHECK(f.log().high_watermark() == 1);
}

TEST_CASE("the latest offset does not move backward if a new leader's high watermark catches up during the lookup") {
  RacingReplica f;
  f.set_leader(kPeer, 1);
  f.append_directly();  // the previous leader may have committed this record
  f.set_leader(kHere, 2);
  const auto latest = [&] {
    return f.partition().offset_for_timestamp(kafka::ListOffsetsRequest::kLatest, FetchIsolation::kHighWatermark, -1,
                                              false);
  };
  f.log().after_high_watermark = [&] { f.log().force_high_watermark(1); };
  CHECK(!latest());
  CHECK(latest().value()->offset == 1);
}

TEST_CASE("an append is acknowledged in a later epoch only if the replica led without interruption") {
  RacingReplica f;
  FakeLog& slow = f.store.log("t", 1);
  slow.hold_appends = true;
  f.produce(2);
  ErrorCode expected = ErrorCode::kNone;
  SUBCASE("uninterrupted leadership") {}
  SUBCASE("another record has the offset") {
    f.set_leader(kPeer, 1);
    f.truncate_log(0);
    f.append_directly();
    expected = ErrorCode::kNotLeaderOrFollower;
  }
  f.set_leader(kHere, 2, {kHere});
  slow.drain_queue();
  f.reactor.advance(ms(30000));
  CHECK(f.produced == expected);
  CHECK(f.partition().after_append(0, 1, 0).code == expected);
  CHECK(f.partition().follower_fetched(0, kPeer, 1, 0, {}).has_value() == (expected == ErrorCode::kNone));
}

TEST_CASE("a read_committed fetch is woken by a marker that was replicated before its append completed") {
  RacingReplica f;
  f.log().set_last_stable(0);
  const auto outcome = f.fetch(-1, 0, 1, 1);
  f.append_directly();
  f.fetch(kPeer, 1);
  REQUIRE(outcome->pending());
  f.log().set_last_stable(1);
  f.partition().after_append(0, 1, kWakeAllBytes);
  f.reactor.run();
  CHECK(!outcome->pending());
}

TEST_CASE("a rejected ISR expansion completes produce requests that waited for the follower") {
  RacingReplica f;
  f.set_leader(kHere, 1, {kHere});
  f.fetch(kPeer, 0);
  f.produce();
  REQUIRE(!f.produced);
  f.partition().on_isr_rejected(1, 0);
  f.reactor.run();
  CHECK(f.produced == ErrorCode::kNone);
}

TEST_CASE("a follower that gets all records with each fetch stays in the ISR although the log grows during each read") {
  RacingReplica f;
  f.append_directly();
  f.log().before_read = [&] { f.append_directly(); };
  for (Offset offset = 0; offset < 40; ++offset) {
    REQUIRE(!f.partition().maybe_shrink_isr(f.reactor.now().mono));
    REQUIRE(RacingReplica::data(*f.fetch(kPeer, offset)).records.size() == RacingReplica::batch({"a"}).size());
    f.reactor.advance(ms(1000));
  }
}

TEST_CASE("a follower is not sent a high watermark that covers records appended during its read") {
  RacingReplica f;
  f.set_leader(kHere, 1, {kHere});
  f.produce();
  f.log().before_read = [&] { f.produce(); };
  const auto data = RacingReplica::data(*f.fetch(kPeer, 0));
  REQUIRE(f.log().high_watermark() == 2);
  CHECK(data.records.size() == RacingReplica::batch({"a"}).size());
  CHECK(data.high_watermark == 1);
}

TEST_CASE("a session does not keep a follower in the ISR that lacks a record appended during its last read") {
  RacingReplica f;
  CHECK(!f.partition().maybe_shrink_isr(f.reactor.now().mono));
  const auto session = std::make_shared<std::atomic<TimePoint>>();
  f.produce();
  REQUIRE(f.partition().follower_fetched(0, kPeer, 0, 0, f.reactor.now().mono, {.session = session, .leader_end = 0}));
  f.reactor.advance(ms(31'000));
  *session = f.reactor.now().mono;  // the follower goes on fetching other partitions
  CHECK(f.partition().maybe_shrink_isr(f.reactor.now().mono));
}

TEST_CASE("a follower that fetches after its broker has left the cluster") {
  RacingReplica f;
  f.broker->apply_metadata(f.cluster());
  SUBCASE("is not proposed for the ISR and not waited for, until it has registered again") {
    const IsrChange state{{"t", 0}, {}, 0, 1, {}};
    f.partition().on_isr_committed(0, 1, {kHere}, f.reactor.now().mono);
    f.fetch(kPeer, 0);
    CHECK(!f.partition().pending_isr_change(state));
    f.produce();
    CHECK(f.produced == ErrorCode::kNone);
    f.register_peer(kPeer);
    f.fetch(kPeer, 1);
    CHECK(f.partition().pending_isr_change(state));
  }
  SUBCASE("advances the high watermark while it is in the ISR") {
    f.produce();
    f.fetch(kPeer, 1);
    CHECK(f.produced == ErrorCode::kNone);
  }
}

TEST_CASE("a leader whose log directory has failed keeps its followers in the ISR, and fails the waiting writes") {
  RacingReplica f;
  CHECK(!f.partition().maybe_shrink_isr(f.reactor.now().mono));
  f.produce();
  f.log().is_offline = true;
  f.store.on_directory_failed("/data", "I/O error");
  f.reactor.run();
  CHECK(f.produced == ErrorCode::kKafkaStorageError);
  CHECK(!f.partition().maybe_shrink_isr(f.reactor.now().mono + ms(60'000)));
}

TEST_CASE("a reader is woken when its bytes are committed in several steps") {
  RacingReplica f;
  for (int i = 0; i < 3; ++i) f.produce();
  const auto outcome = f.fetch(-1, 0, 3 * RacingReplica::batch({"a"}).size());
  f.fetch(kPeer, 1);
  f.fetch(kPeer, 2);
  REQUIRE(outcome->pending());
  SUBCASE("on the leader") { f.fetch(kPeer, 3); }
  SUBCASE("on a follower") {
    f.set_leader(kPeer, 1);
    f.reactor.run();
    REQUIRE(outcome->pending());
    f.partition().follow_high_watermark(1, 3);
    f.reactor.run();
  }
  CHECK(!outcome->pending());
}

TEST_CASE("uncommitted bytes do not accumulate while followers stay one batch behind") {
  UncommittedBytes hidden;
  for (Offset end = 2; end < 10; ++end) {
    hidden.add(100);
    CHECK(hidden.reveal(end - 1, end) <= 200);
  }
}

TEST_CASE("StopReplica validates each partition independently") {
  DataFixture f;
  f.make_topic("t", 4, {1, 2}, {kHere}, 5);
  StopReplicaUpdate update;
  for (const int32_t number : {3, 1, 0, 3}) {
    auto& stop = update.partitions.emplace_back();
    stop.tp = {"t", number};
    stop.leader_epoch = number == 1 ? 4 : 5;
    stop.delete_partition = number != 0;
  }
  ReplicaManager::LeadershipChange change;
  CHECK(f.broker->stop_replicas(update, &change).partitions.at(1).code == ErrorCode::kFencedLeaderEpoch);
  CHECK(change.resigned.size() == 2);
  for (const int32_t number : {0, 1, 2, 3}) {
    CHECK((f.broker->replicas().find("t", number) != nullptr) == (number == 1 || number == 2));
    CHECK(f.store.logs.contains({"t", number}) == (number != 3));
  }
}

}  // namespace
}  // namespace kz::broker::test
