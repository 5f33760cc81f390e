// Races between group removal, loading and commits. An old group's tombstones must not follow the new group's first
// commit in the log, or the next load loses that commit.
#include "core/broker/group/coordinator.h"
#include "core/broker/txn/write_markers.h"
#include "core/kafka/internal_topics.h"
#include "tests/unit/core/broker/api/data_fixture.h"

namespace kz::broker::test {
namespace {

const TopicPartition kTp{"t", 0};
const std::string kTopic(kafka::kOffsetsTopic);
constexpr int64_t kProducerId = 5;

struct CoordinatorFixture {
  CoordinatorFixture() {
    config.partitions = 1;
    config.commit_required_acks = 1;
    config.offsets_retention_ms = 1000;
    f.make_topic(kTopic, 1);
    boot();
  }
  void boot(CoordinatorLog::Run run_load = {}) {
    groups = std::make_unique<GroupCoordinator>(config, f.broker->replicas(), f.reactor, 1, std::move(run_load));
    groups->startup();
    ReplicaManager::LeadershipChange change;
    change.leaders.push_back(f.broker->replicas().find(kTopic, 0));
    REQUIRE(change.leaders[0] != nullptr);
    groups->metadata().on_leadership_change(change);
    f.reactor.run();
  }
  kafka::ErrorCode commit(Offset offset, int64_t commit_ms, const std::string& group = "g", const char* client = "") {
    OffsetMap offsets;
    CommittedOffset& value = offsets[kTp];
    value.offset = offset;
    value.commit_ms = commit_ms;
    kafka::ErrorCode code = kafka::ErrorCode::kUnknownServerError;
    groups->offsets().commit(group, "", std::nullopt, -1, std::move(offsets),
                             {f.reactor.now(), &f.reactor, std::make_shared<std::string>(client)},
                             [&](OffsetCodes codes) { code = codes.at(kTp); });
    f.reactor.run();
    return code;
  }
  // Commits an offset of group "g" for each of the topic's first `count` partitions.
  void commit_partitions(const std::string& topic, int32_t count) {
    OffsetMap offsets;
    for (int32_t i = 0; i < count; ++i) offsets[{topic, i}].commit_ms = f.reactor.now().wall_ms;
    OffsetCodes codes;
    groups->offsets().commit("g", "", std::nullopt, -1, std::move(offsets), {f.reactor.now(), &f.reactor},
                             [&](OffsetCodes result) { codes = std::move(result); });
    f.reactor.run();
    REQUIRE(codes.at({topic, 0}) == kafka::ErrorCode::kNone);
  }
  void commit_in_txn(Offset offset) {
    OffsetMap offsets;
    offsets[kTp].offset = offset;
    offsets[kTp].commit_ms = f.reactor.now().wall_ms;
    groups->offsets().commit_in_txn("g", "", std::nullopt, -1, {kProducerId, 0, std::nullopt}, std::move(offsets),
                                    {f.reactor.now(), &f.reactor},
                                    [](const OffsetCodes& codes) { CHECK(codes.at(kTp) == kafka::ErrorCode::kNone); });
    f.reactor.run();
  }
  void write_commit_marker() {
    kafka::WriteTxnMarkersRequest request;
    request.markers.push_back({kProducerId, 0, true, {{kTopic, {0}}}, 0});
    write_txn_markers(
        f.broker->replicas(), *groups, std::move(request), ms(1000), {f.reactor.now(), &f.reactor},
        [](const kafka::WriteTxnMarkersResponse& response) {
          CHECK(response.markers.at(0).topics.at(0).partitions.at(0).error_code == kafka::ErrorCode::kNone);
        });
    f.reactor.run();
  }
  Offset committed() {
    std::map<TopicPartition, OffsetMetadataManager::FetchedOffset> out;
    REQUIRE(groups->offsets().fetch("g", std::nullopt, false, out) == kafka::ErrorCode::kNone);
    const auto it = out.find(kTp);
    return it == out.end() ? -1 : it->second.value.offset;
  }

  DataFixture f;
  CoordinatorConfig config;
  std::unique_ptr<GroupCoordinator> groups;
};

TEST_CASE("a commit that races with group expiration is rejected or survives the next load") {
  CoordinatorFixture c;
  const int64_t now = c.f.reactor.now().wall_ms;
  REQUIRE(c.commit(7, now) == kafka::ErrorCode::kNone);
  c.f.reactor.advance(ms(5000));
  // A client commits to the group while expiration is writing its tombstones.
  kafka::ErrorCode meanwhile = kafka::ErrorCode::kUnknownServerError;
  c.f.store.log(kTopic, 0).before_append = [&] {
    c.f.store.log(kTopic, 0).before_append = nullptr;
    meanwhile = c.commit(9, c.f.reactor.now().wall_ms);
  };
  c.groups->offsets().expire_offsets({c.f.reactor.now(), &c.f.reactor});
  c.f.reactor.run();
  REQUIRE(!c.f.store.log(kTopic, 0).before_append);
  const Offset before = c.committed();
  CHECK((meanwhile == kafka::ErrorCode::kNone) == (before == 9));
  c.boot();
  CHECK(c.committed() == before);
  // A later commit is always kept.
  CHECK(c.commit(11, c.f.reactor.now().wall_ms) == kafka::ErrorCode::kNone);
  c.boot();
  CHECK(c.committed() == 11);
}

TEST_CASE("a commit that races with the expiration of the same offset survives the next load") {
  CoordinatorFixture c;
  REQUIRE(c.commit(7, c.f.reactor.now().wall_ms) == kafka::ErrorCode::kNone);
  c.f.reactor.advance(ms(5000));
  c.commit_partitions("keeps-the-group-alive", 1);

  // The commit arrives after the old offset has been removed from memory, and before its tombstone is in the log.
  kafka::ErrorCode meanwhile = kafka::ErrorCode::kUnknownServerError;
  c.f.store.log(kTopic, 0).before_append = [&] {
    c.f.store.log(kTopic, 0).before_append = nullptr;
    OffsetMap offsets;
    offsets[kTp].offset = 9;
    c.groups->offsets().commit("g", "", std::nullopt, -1, std::move(offsets), {c.f.reactor.now(), &c.f.reactor},
                               [&](OffsetCodes codes) { meanwhile = codes.at(kTp); });
  };
  c.groups->offsets().expire_offsets({c.f.reactor.now(), &c.f.reactor});
  c.f.reactor.run();
  REQUIRE(meanwhile == kafka::ErrorCode::kNone);
  c.boot();
  CHECK(c.committed() == 9);
}

TEST_CASE("a deletion also removes the pending offsets, and they do not return with the next load") {
  enum class Pending : uint8_t { kInFlight, kInFlightInTxn, kInOpenTxn, kInOpenTxnBesideCurrent };
  for (const Pending pending :
       {Pending::kInFlight, Pending::kInFlightInTxn, Pending::kInOpenTxn, Pending::kInOpenTxnBesideCurrent}) {
    for (const std::string_view deleted : {"topic", "offset", "group"}) {
      for (const bool load_before_marker : {false, true}) {
        INFO("pending ", static_cast<int>(pending), ", deleted ", deleted, ", load ", load_before_marker);
        CoordinatorFixture c;
        const Caller caller{c.f.reactor.now(), &c.f.reactor};
        FakeLog& log = c.f.store.log(kTopic, 0);
        if (pending == Pending::kInOpenTxnBesideCurrent) c.commit(7, caller.now.wall_ms);
        log.hold_appends = pending == Pending::kInFlight || pending == Pending::kInFlightInTxn;
        if (pending == Pending::kInFlight) {
          c.groups->offsets().commit("g", "", std::nullopt, -1, {{kTp, {.offset = 9, .metadata = ""}}}, caller,
                                     [](const OffsetCodes&) {});
        } else {
          c.commit_in_txn(9);
        }

        OffsetCodes codes;
        if (deleted == "topic") c.groups->metadata().on_topics_deleted({kTp.topic});
        if (deleted == "offset")
          CHECK(c.groups->offsets().remove_offsets("g", {kTp}, caller, codes) == kafka::ErrorCode::kNone);
        if (deleted == "group") CHECK(c.groups->remove("g", caller) == kafka::ErrorCode::kNone);
        log.hold_appends = false;
        log.drain_queue();
        c.f.reactor.run();

        if (load_before_marker) c.boot();
        c.write_commit_marker();
        CHECK(c.committed() == -1);
        c.boot();
        CHECK(c.committed() == -1);
      }
    }
  }
}

TEST_CASE("a transaction's offset that follows a deletion is kept") {
  CoordinatorFixture c;
  c.commit_in_txn(7);
  c.groups->metadata().on_topics_deleted({kTp.topic});
  c.commit_in_txn(9);
  c.write_commit_marker();
  CHECK(c.committed() == 9);
  c.boot();
  CHECK(c.committed() == 9);
}

TEST_CASE("an offset does not expire while a transaction is replacing it") {
  CoordinatorFixture c;
  REQUIRE(c.commit(7, c.f.reactor.now().wall_ms) == kafka::ErrorCode::kNone);
  c.f.reactor.advance(ms(5000));
  c.commit_in_txn(9);
  // Compaction would let a tombstone delete the transaction's record.
  c.groups->offsets().expire_offsets({c.f.reactor.now(), &c.f.reactor});
  CHECK(c.committed() == 7);
  c.write_commit_marker();
  c.boot();
  CHECK(c.committed() == 9);
}

TEST_CASE("a deleted group stays deleted even if its tombstones exceed max.message.bytes") {
  CoordinatorFixture c;
  REQUIRE(c.commit(7, c.f.reactor.now().wall_ms) == kafka::ErrorCode::kNone);
  for (const char letter : {'a', 'b', 'c'}) c.commit_partitions(std::string(240, letter), 2000);
  SUBCASE("the default") {}
  SUBCASE("a low limit") {
    LogConfig config;
    config.max_message_bytes = 100'000;
    c.f.store.log(kTopic, 0).set_config(config);
  }
  REQUIRE(c.groups->remove("g", {c.f.reactor.now(), &c.f.reactor}) == kafka::ErrorCode::kNone);
  c.f.reactor.run();
  c.boot();
  CHECK(c.groups->metadata().cache().size() == 0);
}

TEST_CASE("offsets have a budget that leaves room for other clients, and stored ones always load") {
  CoordinatorFixture c;
  c.config.offset_bytes_max = 100'000;
  c.boot();
  const int64_t now = c.f.reactor.now().wall_ms;
  int next = 0;
  const auto flood = [&] {
    const int first = next;
    while (next < first + 1000 && c.commit(1, now, std::to_string(next), "mallory") == kafka::ErrorCode::kNone) ++next;
    return next - first;
  };
  const int accepted = flood();
  CHECK((accepted > 30 && accepted < 50));
  CHECK(c.commit(2, now, "0", "mallory") == kafka::ErrorCode::kNone);  // an update needs no memory
  CHECK(c.commit(7, now, "g", "alice") == kafka::ErrorCode::kNone);

  c.config.offset_bytes_max = 50'000;
  c.boot();
  CHECK(c.committed() == 7);
  CHECK(flood() < accepted / 4);
  CHECK(c.commit(8, now, "g", "mallory") == kafka::ErrorCode::kNone);
  CHECK(c.commit(1, now, "new", "alice") == kafka::ErrorCode::kNone);

  c.f.reactor.advance(ms(5000));
  c.groups->offsets().expire_offsets({c.f.reactor.now(), &c.f.reactor});
  CHECK(flood() >= accepted / 2 - 1);
}

TEST_CASE("offset.metadata.max.bytes counts characters") {
  CoordinatorFixture c;
  const auto commit = [&](int characters) {
    OffsetMap offsets;
    for (int i = 0; i < characters; ++i) offsets[kTp].metadata += "\xe2\x82\xac";
    OffsetCodes codes;
    c.groups->offsets().commit("g", "", std::nullopt, -1, std::move(offsets), {c.f.reactor.now(), &c.f.reactor},
                               [&](OffsetCodes result) { codes = std::move(result); });
    c.f.reactor.run();
    return codes.at(kTp);
  };
  CHECK(commit(4096) == kafka::ErrorCode::kNone);
  CHECK(commit(4097) == kafka::ErrorCode::kOffsetMetadataTooLarge);
}

TEST_CASE("a group has one timer, and a deleted group has none") {
  CoordinatorFixture c;
  const size_t timers = c.f.reactor.timers();
  const Caller caller{c.f.reactor.now(), &c.f.reactor};
  for (int32_t i = 0; i < 10; ++i) {
    JoinInput input;
    input.require_known_member_id = true;
    input.session_timeout_ms = 60'000 - i;
    input.protocol_type = "consumer";
    input.protocols.emplace_back("range", Slice{});
    c.groups->join("g", std::move(input), 0, caller, [](const JoinResult&) {});
    c.f.reactor.run();
  }
  CHECK(c.f.reactor.timers() == timers + 1);
  CHECK(c.groups->remove("g", caller) == kafka::ErrorCode::kNone);
  c.f.reactor.run();
  CHECK(c.f.reactor.timers() == timers);
}

TEST_CASE("a transactional commit that fails leaves nothing behind") {
  CoordinatorFixture c;
  const auto commit = [&](int64_t producer_id) {
    c.groups->offsets().commit_in_txn("g", "", std::nullopt, -1, {producer_id, 0, std::nullopt}, {{kTp, {}}},
                                      {c.f.reactor.now(), &c.f.reactor}, [](const OffsetCodes&) {});
    c.f.reactor.run();
  };
  commit(1);
  c.f.broker->replicas().find(kTopic, 0)->stop();
  commit(1);
  commit(2);
  CHECK(c.groups->metadata().txn_producers() == 1);
}

TEST_CASE("a new coordinator loads only after its last follower append has completed") {
  CoordinatorFixture c;
  REQUIRE(c.commit(7, c.f.reactor.now().wall_ms) == kafka::ErrorCode::kNone);
  FakeLog& log = c.f.store.log(kTopic, 0);
  const Slice last = *c.f.store.load(log.read(0, 1000, 1, ReadLimit::kAtLeastOneBatch)->records);
  log.truncate_to(0, 0, [](Status) {});
  c.f.broker->replicas().find(kTopic, 0)->stop();
  log.busy = true;
  c.f.make_topic(kTopic, 1, {1, 2}, {DataFixture::kSelf}, 2);
  c.boot();
  CHECK(c.groups->loading());
  log.append_as_follower(last, 1, c.f.reactor.now(), [](const AppendResult&) {});
  log.drain_queue();
  c.groups->metadata().on_leadership_change({});
  CHECK(c.committed() == 7);
}

TEST_CASE("a load runs after the leadership change and serves nothing if the coordinator has resigned") {
  CoordinatorFixture c;
  REQUIRE(c.commit(7, c.f.reactor.now().wall_ms) == kafka::ErrorCode::kNone);
  std::deque<CoordinatorLog::Job> jobs;
  const auto run_next = [&] {
    REQUIRE(jobs.size() == 1);  // the jobs of a partition never run concurrently
    jobs.front()();
    jobs.pop_front();
  };
  c.boot([&](const std::string&, CoordinatorLog::Job job) { jobs.push_back(std::move(job)); });
  c.groups->metadata().on_leadership_change({.leaders = {}, .resigned = {{kTopic, 0}}});
  CHECK(c.groups->coordinator_epoch(0).error() == kafka::ErrorCode::kNotCoordinator);
  c.groups->metadata().on_leadership_change({.leaders = {c.f.broker->replicas().find(kTopic, 0)}, .resigned = {}});
  for (const char* job : {"the first load", "the unload", "the second load"}) {
    CAPTURE(job);
    CHECK(c.groups->coordinator_epoch(0).error() == kafka::ErrorCode::kCoordinatorLoadInProgress);
    run_next();
  }
  CHECK(c.committed() == 7);
}

TEST_CASE("offsets of a topic that was deleted during a delayed load are never served") {
  CoordinatorFixture c;
  REQUIRE(c.commit(7, c.f.reactor.now().wall_ms) == kafka::ErrorCode::kNone);
  c.f.store.log(kTopic, 0).read_error = Errc::kTooManyOpenFiles;
  c.boot();
  c.groups->metadata().on_topics_deleted({kTp.topic});
  c.f.store.log(kTopic, 0).read_error.reset();
  c.groups->metadata().on_leadership_change({});
  CHECK(c.groups->loading());
  c.f.reactor.run();
  CHECK(c.committed() == -1);
  c.boot();
  CHECK(c.committed() == -1);
}

}  // namespace
}  // namespace kz::broker::test
