// The rules for stopping a broker and for its recovery.
#include "core/admin/partitions/stop_safety.h"

#include <doctest/doctest.h>

#include <boost/json.hpp>

#include "core/admin/partitions/broker_recovery.h"
#include "tests/unit/core/admin/partitions/snapshot_builder.h"

namespace kz::admin::snapshot_test {
namespace {

TEST_CASE("the risk of stopping broker 0") {
  const struct {
    Replicas replicas, isr;
    int32_t min_isr;
    std::string risk, reason;
  } cases[] = {
      {{0, 1, 2}, {0, 1, 2}, 2, "", ""},
      {{0, 1, 2}, {0, 1}, 1, "", ""},
      {{0, 1, 2}, {1, 2}, 2, "", ""},
      {{0, 1}, {0, 1}, 1, "", ""},
      {{1, 2}, {1}, 2, "", ""},
      {{0, 1, 2}, {0, 1}, 2, "under_min_isr", "would fall below min.insync.replicas=2; waiting for broker 2"},
      {{0, 1, 2}, {1}, 2, "under_min_isr", "is below min.insync.replicas=2; waiting for brokers 0, 2"},
      {{0, 1, 2}, {0}, 1, "unavailable", "would have no leader; waiting for brokers 1, 2"},
      {{0, 3}, {0, 3}, 1, "unavailable", "would have no leader; waiting for broker 3"},  // broker 3 is down
      {{0}, {0}, 1, "outage", "would be offline, because it has one replica"},
      {{0}, {0}, 2, "outage", "would be offline, because it has one replica"},
      {{0, 1},
       {0, 1},
       2,
       "outage",
       "would reject acks=all writes, because it has 2 replicas and min.insync.replicas=2"},
      {{0, 1},
       {0, 1},
       3,
       "outage",
       "would reject acks=all writes, because it has 2 replicas and min.insync.replicas=3"},
      {{0, 1}, {0}, 2, "unavailable", "would have no leader; waiting for broker 1"},
      {{0, 1, 2}, {0, 1}, 3, "under_min_isr", "is below min.insync.replicas=3; waiting for broker 2"},
  };
  for (const auto& c : cases) {
    CAPTURE(&c - cases);
    ClusterSnapshot snapshot = with_brokers("---.");
    PartitionSnapshot& p = add(snapshot, c.replicas);
    p.isr = c.isr;
    p.min_isr = c.min_isr;
    const StopSafety safety = evaluate_stop_safety(snapshot, 0);
    CHECK(safety.can_stop(false) == c.risk.empty());
    CHECK(safety.can_stop(true) == (c.risk.empty() || c.risk == "outage"));
    if (c.risk.empty()) continue;
    const boost::json::value json = boost::json::value_from(safety);
    REQUIRE(json.at(c.risk).as_array().size() == 1);
    CHECK(std::string(json.at(c.risk).at(0).at("reason").as_string()) == c.reason);
  }
}

TEST_CASE("a reassignment blocks the stop of its brokers only, and a broker that is down can always stop") {
  ClusterSnapshot snapshot = with_brokers("----.");
  start_moving(add(snapshot, {0, 1}), {1, 2});
  add(snapshot, {4});
  for (const BrokerId id : {0, 1, 2}) {
    CHECK(evaluate_stop_safety(snapshot, id).blocking.at(0).reason() == "is being reassigned; waiting for broker 2");
  }
  CHECK(evaluate_stop_safety(snapshot, 3).can_stop(false));
  const StopSafety down = evaluate_stop_safety(snapshot, 4);
  CHECK((down.can_stop(false) && !down.registered && down.replica_count == 1));
}

TEST_CASE("a broker recovers stage by stage, and the remaining work falls") {
  ClusterSnapshot snapshot = with_brokers("--");
  add(snapshot, {0, 1});
  add(snapshot, {1, 0});
  add(snapshot, {1, 0}).isr = {1};  // was not in sync before either
  const StateBeforeStop before = state_before_stop(snapshot, 0);
  CHECK(before.in_sync == std::vector<TopicPartition>{{"t", 0}, {"t", 1}});

  int64_t remaining = RecoveryStatus().remaining();
  const auto expect = [&](const std::string& summary) {
    const RecoveryStatus status = evaluate_recovery(snapshot, before);
    CHECK(status.summary() == summary);
    CHECK(status.remaining() < remaining);
    remaining = status.remaining();
  };
  snapshot.brokers.erase(0);
  for (PartitionSnapshot& p : snapshot.partitions) {
    p.isr = {1};
    p.leader = 1;
  }
  expect("broker 0 is not registered");
  CHECK(!state_before_stop(snapshot, 0).in_sync);
  snapshot.brokers[0] = {};
  expect("broker 0 is not in the ISR of 2 partitions (0 bytes behind): t-0 (leader 1), t-1 (leader 1)");
  snapshot.partitions[0].isr = {1, 0};
  expect("broker 0 is not in the ISR of 1 partition (0 bytes behind): t-1 (leader 1)");
  snapshot.partitions[1].isr = {1, 0};
  expect("broker 0 is not yet the leader of 1 partition: t-0 (leader 1)");
  snapshot.partitions[0].leader = 0;
  expect("broker 0 has recovered");
  CHECK(remaining == 0);
}

TEST_CASE("without a recorded state, a broker must join the ISR of each of its partitions that has a leader") {
  ClusterSnapshot snapshot = with_brokers("--.");
  add(snapshot, {1, 0}).isr = {1};
  PartitionSnapshot& leaderless = add(snapshot, {2, 0});
  leaderless.isr = {2};
  leaderless.leader = -1;
  const RecoveryStatus status = evaluate_recovery(snapshot, {.broker = 0});
  CHECK(status.summary() == "broker 0 is not in the ISR of 1 partition (0 bytes behind): t-0 (leader 1)");
  CHECK(evaluate_recovery(snapshot, {0, std::vector<TopicPartition>{{"deleted", 0}}}).done());
}

TEST_CASE("the state before a stop survives JSON") {
  const StateBeforeStop states[] = {{3, std::nullopt},
                                    {3, std::vector<TopicPartition>()},
                                    {0, std::vector<TopicPartition>{{"a", 0}, {"a", 7}, {"b", 1}}}};
  for (const StateBeforeStop& state : states) {
    const auto read = parse_state_before_stop(boost::json::parse(serialize(boost::json::value_from(state))));
    REQUIRE(read.has_value());
    CHECK((read->broker == state.broker && read->in_sync == state.in_sync));
  }
  for (const char* text : {"[]", "{}", R"({"broker":-1})", R"({"broker":1,"in_sync":[]})",
                           R"({"broker":1,"in_sync":{"t":0}})", R"({"broker":1,"in_sync":{"t":["0"]}})"}) {
    CHECK_MESSAGE(!parse_state_before_stop(boost::json::parse(text)), text);
  }
}

}  // namespace
}  // namespace kz::admin::snapshot_test
