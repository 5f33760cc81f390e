// The pure parts of a rebalance run: the scheduler and the format of the throttle backup.
#include <doctest/doctest.h>

#include "core/admin/partitions/move_scheduler.h"
#include "core/admin/partitions/throttle_backup.h"
#include "tests/unit/core/admin/partitions/snapshot_builder.h"

namespace kz::admin::snapshot_test {
namespace {

TimePoint at_second(int64_t seconds) { return TimePoint() + ms(seconds * 1000); }

// A scheduler for one move per target. Every partition starts on broker 0.
struct SchedulerFixture {
  ClusterSnapshot cluster = with_brokers("----");
  MoveScheduler scheduler;

  explicit SchedulerFixture(const std::vector<Replicas>& targets) : scheduler(make_moves(targets), 2, at_second(0)) {}
  std::vector<PlannedMove> make_moves(const std::vector<Replicas>& targets) {
    std::vector<PlannedMove> moves;
    for (const Replicas& target : targets) moves.push_back({add(cluster, {0}, 1000).partition, {0}, target, 1000});
    return moves;
  }
  // Starts the next moves and returns their partitions.
  std::vector<int32_t> start() {
    std::vector<int32_t> started;
    if (!scheduler.select_moves()) return started;
    const ReplicaMap targets = scheduler.confirm_selected(cluster).value();
    for (const auto& [tp, target] : targets) {
      start_moving(cluster.partitions.at(static_cast<size_t>(tp.partition)), target);
      started.push_back(tp.partition);
    }
    return started;
  }
  void measure(int64_t second, int64_t leader_bytes, int64_t copied_bytes) {
    REQUIRE(scheduler.observe(cluster, at_second(second)).has_value());
    scheduler.observe_sizes({{{0, {"t", 0}}, leader_bytes}, {{1, {"t", 0}}, copied_bytes}}, at_second(second));
  }
};

TEST_CASE("a move starts when its brokers are below the limit") {
  SchedulerFixture f({{1}, {2, 0}, {3}});
  CHECK(f.start() == std::vector<int32_t>{0, 1});
  CHECK(f.start().empty());
  CHECK(follower_throttles(f.scheduler.copies()).at("t") == "0:1,1:2");
  finish_moving(f.cluster.partitions[1], {2, 0});
  CHECK(f.scheduler.observe(f.cluster, at_second(1)).value() == std::set<TopicPartition>{{"t", 1}});
  CHECK(f.start() == std::vector<int32_t>{2});
  CHECK((f.scheduler.partitions_done() == 1 && f.scheduler.bytes_done() == 1000));
  f.cluster.partitions.clear();  // the topic is deleted
  CHECK(f.scheduler.observe(f.cluster, at_second(2)).has_value());
  CHECK(f.scheduler.done());
}

TEST_CASE("a replica makes progress only while it gets closer to its leader") {
  SchedulerFixture f(std::vector<Replicas>{{1}});
  f.start();
  f.measure(1, 1000, 300);
  CHECK((f.scheduler.last_progress() == at_second(1) && f.scheduler.bytes_done() == 300));
  f.measure(2, 1500, 600);
  f.scheduler.observe_sizes({}, at_second(3));  // no broker responded
  CHECK(f.scheduler.last_progress() == at_second(1));
  CHECK(f.scheduler.waiting_text() == "t-0 waits for broker 1 (900 bytes behind leader 0)");
  f.measure(4, 1500, 900);
  CHECK(f.scheduler.last_progress() == at_second(4));
  f.cluster.brokers.erase(1);
  f.measure(5, 1500, 900);
  CHECK(f.scheduler.waiting_text() == "t-0 waits for broker 1 (offline)");
}

TEST_CASE("the throttle stays above what producers write to the moving partitions") {
  SchedulerFixture f(std::vector<Replicas>{{1, 2}});
  f.start();
  f.measure(1, 1000, 0);
  f.measure(2, 1600, 0);
  CHECK(f.scheduler.inflow() == 0);
  f.measure(3, 100, 0);  // retention
  f.measure(4, 400, 0);
  CHECK(f.scheduler.inflow() == 2 * 300);
  CHECK(adjusted_throttle(1000, 0, 0) == 1000);
  CHECK(adjusted_throttle(1000, 1000, 3000) == 6000);
  CHECK(adjusted_throttle(1000, 6000, 3100) == 6000);
  CHECK(adjusted_throttle(1000, 6000, 400) == 1000);
  CHECK(adjusted_throttle(INT64_MAX, 0, 400) == INT64_MAX);
}

TEST_CASE("a partition that another tool has changed ends the run and is not reverted") {
  SchedulerFixture f(std::vector<Replicas>{{1}});
  SUBCASE("before its move") {
    finish_moving(f.cluster.partitions[0], {3});
    REQUIRE(f.scheduler.select_moves());
    CHECK(!f.scheduler.confirm_selected(f.cluster));
  }
  SUBCASE("with another target") {
    f.start();
    start_moving(f.cluster.partitions[0], {3});
    CHECK(!f.scheduler.observe(f.cluster, at_second(1)));
  }
  SUBCASE("by canceling it, which at first looks like stale metadata") {
    f.start();
    finish_moving(f.cluster.partitions[0], {0});
    CHECK(f.scheduler.observe(f.cluster, at_second(1)).has_value());
    CHECK(!f.scheduler.observe(f.cluster, at_second(60)));
  }
  CHECK(f.scheduler.revertible().empty());
}

TEST_CASE("a move is not reverted if only its new replicas are in sync") {
  SchedulerFixture f(std::vector<Replicas>{{1, 2}});
  f.start();
  CHECK(f.scheduler.revertible().size() == 1);
  f.cluster.partitions[0].isr = {1};
  f.measure(1, 0, 0);
  CHECK(f.scheduler.revertible().empty());
}

TEST_CASE("a list of throttled replicas contains its earlier value") {
  const std::pair<std::optional<std::string>, std::string> cases[] = {{std::nullopt, "2147483647:0,0:1,1:2"},
                                                                      {"", "2147483647:1,0:1,1:2"},
                                                                      {"5:5,1:2", "5:5,1:2,2147483647:1,0:1"},
                                                                      {"*", "*"}};
  for (const auto& c : cases) {
    CHECK(extend_throttled_replicas(c.first, "0:1,1:2") == c.second);
    CHECK(earlier_throttled_replicas(c.second) == c.first);
    CHECK(earlier_throttled_replicas(c.first) == c.first);
  }
}

TEST_CASE("the earlier rates of a broker survive as a client id") {
  const BrokerThrottleBackup backup{12, {"9223372036854775807", std::nullopt}};
  const std::string name = "kz-rebalance.broker-12.leader-9223372036854775807.follower-unset";
  CHECK(throttle_backup_client_id(backup) == name);
  CHECK(parse_throttle_backup_client_id(name) == backup);
  for (const char* other :
       {"", "billing", kRebalanceRunClientId, "kz-rebalance.broker-x.leader-1.follower-1",
        "kz-rebalance.broker-1.leader-.follower-1", "kz-rebalance.broker-1.leader-1.follower-1.x"}) {
    CHECK_MESSAGE(!parse_throttle_backup_client_id(other), other);
  }
}

}  // namespace
}  // namespace kz::admin::snapshot_test
