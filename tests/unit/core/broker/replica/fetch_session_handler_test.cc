// The client side of incremental fetch sessions (KIP-227), tested against the broker side, and log divergence
// (KIP-279).
#include "core/broker/replica/fetch_session_handler.h"

#include <doctest/doctest.h>

#include "core/broker/replica/fetch_session_cache.h"
#include "core/broker/replica/truncation.h"
#include "tests/unit/core/broker/api/data_fixture.h"

using namespace kz;
using namespace kz::broker;

namespace {

FetchSessionHandler::PartitionFetch at(int32_t partition, Offset offset, kafka::Uuid id = {1, 1}) {
  FetchSessionHandler::PartitionFetch fetch{id, {}};
  fetch.params.partition = partition;
  fetch.params.fetch_offset = offset;
  return fetch;
}

// A leader with a fetch session cache. `understood` holds the fetch offsets that it derived from the last request.
struct Leader {
  FetchSessionCache sessions{10, 1, RequestLimits{}.fetch_sessions};
  std::map<int32_t, Offset> understood;

  kafka::FetchResponse respond(FetchSessionHandler& session_handler, int16_t version = 13) {
    kafka::FetchRequest request;
    request.replica_id = 1;
    session_handler.build_request(request, version >= 13);
    named = request.topics.empty() ? 0 : request.topics[0].partitions.size();
    kafka::FetchResponse response;
    auto session = sessions.begin(request, version, TimePoint{1});
    if (!session) {
      response.error_code = session.error();
      return response;
    }
    understood.clear();
    for (const auto* entry : session->session().active()) understood[entry->key.partition] = entry->params.fetch_offset;
    response.session_id = sessions.finish(std::move(*session), true, TimePoint{1});
    return response;
  }
  size_t named = 0;  // partitions in the last request itself
};

}  // namespace

TEST_CASE("FetchSessionHandler: incremental requests list only changed partitions") {
  FetchSessionHandler session_handler;
  Leader leader;
  for (int32_t p = 0; p < 4; ++p) session_handler.add_partition({"t", p}, at(p, 10 * p));
  CHECK(session_handler.handle_response(leader.respond(session_handler)));
  CHECK(leader.named == 4);
  CHECK(leader.understood == std::map<int32_t, Offset>{{0, 0}, {1, 10}, {2, 20}, {3, 30}});

  session_handler.add_partition({"t", 2}, at(2, 25));
  CHECK(session_handler.handle_response(leader.respond(session_handler)));
  CHECK(leader.named == 1);
  CHECK(leader.understood == std::map<int32_t, Offset>{{0, 0}, {1, 10}, {2, 25}, {3, 30}});

  session_handler.remove_partition({"t", 0});
  CHECK(session_handler.handle_response(leader.respond(session_handler)));
  CHECK(leader.understood == std::map<int32_t, Offset>{{1, 10}, {2, 25}, {3, 30}});
  session_handler.add_partition({"t", 0}, at(0, 7));
  CHECK(session_handler.handle_response(leader.respond(session_handler)));
  CHECK(leader.understood.at(0) == 7);
}

TEST_CASE("FetchSessionHandler: a lost response or session forces a full request") {
  FetchSessionHandler session_handler;
  Leader leader;
  session_handler.add_partition({"t", 0}, at(0, 1));
  session_handler.add_partition({"t", 1}, at(1, 1));
  CHECK(session_handler.handle_response(leader.respond(session_handler)));
  SUBCASE("the response was lost") {
    session_handler.add_partition({"t", 0}, at(0, 2));
    leader.respond(session_handler);
    session_handler.handle_error();
  }
  SUBCASE("the leader restarted") {
    Leader again;
    CHECK_FALSE(session_handler.handle_response(again.respond(session_handler)));
  }
  SUBCASE("the topic was recreated") { session_handler.add_partition({"t", 0}, at(0, 0, {2, 2})); }
  SUBCASE("the version changes to one without topic ids") {
    CHECK(session_handler.handle_response(leader.respond(session_handler, 12)));
    CHECK(leader.named == 2);
    return;
  }
  CHECK(session_handler.handle_response(leader.respond(session_handler)));
  CHECK(leader.named == 2);
}

TEST_CASE("FetchSessionHandler: without a session, a partition that has received records moves to the end") {
  FetchSessionHandler session_handler;
  for (int32_t p = 0; p < 3; ++p) session_handler.add_partition({"t", p}, at(p, 10));
  // All partitions have a backlog, and each response has room only for the first.
  std::vector<int32_t> served;
  for (int round = 0; round < 5; ++round) {
    kafka::FetchRequest request;
    session_handler.build_request(request, true);
    const auto& first = request.topics.at(0).partitions.at(0);
    served.push_back(first.partition);
    REQUIRE(session_handler.handle_response({}));
    session_handler.add_partition({"t", first.partition}, at(first.partition, first.fetch_offset + 1));
  }
  CHECK(served == std::vector<int32_t>{0, 1, 2, 0, 1});
}

TEST_CASE("a follower truncates to where the epochs diverge, never beyond either log's end") {
  kz::broker::test::FakeLog log({"t", 0}, {}, {});
  const auto append = [&](LeaderEpoch epoch, int records) {
    log.begin_leader_epoch(epoch, {});
    for (int i = 0; i < records; ++i) {
      log.append_as_leader(kz::broker::test::DataFixture::batch({"v"}), epoch, AppendOrigin::kClient, 9, Now{},
                           [](const AppendResult& r) { REQUIRE(r); });
    }
  };
  append(1, 10);  // [0, 10)
  append(3, 5);   // [10, 15)
  CHECK(truncation_offset(log, {3, 12}) == 12);
  CHECK(truncation_offset(log, {3, 40}) == 15);
  CHECK(truncation_offset(log, {1, 8}) == 8);    // the leader's epoch 1 ends earlier
  CHECK(truncation_offset(log, {1, 14}) == 10);  // the leader's epoch 1 ends later
  CHECK(truncation_offset(log, {2, 12}) == 10);  // unknown epoch: use the end of the previous one
  log.force_high_watermark(6);
  CHECK(truncation_offset(log, {-1, -1}) == 6);
}

TEST_CASE("a log tail that may lie in a gap of the leader's log is refetched, but never by an ISR member") {
  LogConfig config;
  SUBCASE("compacted") { config.compact = true; }
  SUBCASE("not compacted") {}
  kz::broker::test::FakeLog log({"t", 0}, {}, config);
  log.begin_leader_epoch(1, {});
  const auto batch = [](Offset base, LeaderEpoch epoch) {
    kafka::BatchBuilder out({.base_offset = base, .leader_epoch = epoch});
    for (const int32_t i : {0, 1}) out.append_at(i, 0, as_bytes("key"), std::nullopt);
    return *out.build();
  };
  log.append_as_leader(batch(0, -1), 1, AppendOrigin::kClient, 9, Now{}, [](const AppendResult& r) { REQUIRE(r); });
  const auto stale = [&](Offset base, LeaderEpoch epoch, Offset leaders_high_watermark) {
    return tail_may_be_stale(log, batch(base, epoch).bytes(), leaders_high_watermark);
  };
  CHECK(stale(5, 2, 0));
  CHECK(stale(2, 2, 3) == config.compact);
  CHECK(tail_may_be_stale(log, {}, 3) == config.compact);
  CHECK_FALSE(stale(2, 2, 2));  // the follower has all committed records
  CHECK_FALSE(stale(5, 1, 9));  // the batch continues the follower's epoch
  log.force_high_watermark(2);
  CHECK_FALSE(stale(5, 2, 9));
}
