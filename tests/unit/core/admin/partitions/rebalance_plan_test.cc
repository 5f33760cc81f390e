// The rebalance planner: examples, and properties of random clusters.
#include "core/admin/partitions/rebalance_plan.h"

#include <doctest/doctest.h>

#include <boost/json.hpp>

#include "core/base/rng.h"
#include "tests/unit/core/admin/partitions/snapshot_builder.h"

namespace kz::admin::snapshot_test {
namespace {

using kafka::ErrorCode;

RebalancePlan plan_of(const ClusterSnapshot& snapshot, const RebalanceOptions& options = {}) {
  auto plan = compute_rebalance_plan(snapshot, options);
  REQUIRE_MESSAGE(plan.has_value(), (plan ? "" : plan.error().message));
  return std::move(*plan);
}

ErrorCode rejection_of(const ClusterSnapshot& snapshot, const RebalanceOptions& options) {
  const auto plan = compute_rebalance_plan(snapshot, options);
  return plan ? ErrorCode::kNone : plan.error().kafka_error;
}

ClusterSnapshot after_plan(ClusterSnapshot snapshot, const RebalancePlan& plan) {
  for (const PlannedMove& move : plan.moves) {
    const auto index = static_cast<size_t>(snapshot.find(move.partition) - snapshot.partitions.data());
    finish_moving(snapshot.partitions[index], move.target);
  }
  return snapshot;
}

std::vector<int64_t> loads_after(const RebalancePlan& plan, int64_t ReplicaLoad::* measure) {
  std::vector<int64_t> loads;
  for (const BrokerChange& broker : plan.brokers) loads.push_back(broker.after.*measure);
  return loads;
}

bool within_ten_percent(const RebalancePlan& plan, int64_t ReplicaLoad::* measure) {
  const std::vector<int64_t> loads = loads_after(plan, measure);
  int64_t total = 0;
  for (const int64_t load : loads) total += load;
  return std::ranges::all_of(loads,
                             [&](int64_t load) { return std::abs(load * std::ssize(loads) - total) * 10 <= total; });
}

// The bytes that must at least be copied to bring all brokers within 10% of the mean.
int64_t bytes_lower_bound(const RebalancePlan& plan) {
  int64_t total = 0, excess = 0, deficit = 0;
  for (const BrokerChange& broker : plan.brokers) total += broker.before.bytes;
  const int64_t mean = total / std::ssize(plan.brokers);
  for (const BrokerChange& broker : plan.brokers) {
    excess += std::max<int64_t>(broker.before.bytes - mean * 11 / 10, 0);
    deficit += std::max<int64_t>(mean * 9 / 10 - broker.before.bytes, 0);
  }
  return std::max(excess, deficit);
}

size_t racks_spanned(const ClusterSnapshot& snapshot, const Replicas& replicas) {
  std::set<std::optional<std::string>> racks;
  for (const BrokerId id : replicas) {
    if (snapshot.brokers.contains(id)) racks.insert(snapshot.brokers.at(id).rack);
  }
  return racks.size();
}

// Appends partitions in the round-robin placement of a controller, on the first `brokers` brokers.
void add_round_robin(ClusterSnapshot& snapshot, int count, int factor, int brokers, int64_t size_bytes,
                     const std::string& topic = "t") {
  for (int i = 0; i < count; ++i) {
    Replicas replicas;
    for (int r = 0; r < factor; ++r) replicas.push_back((i + r) % brokers);
    add(snapshot, replicas, size_bytes, topic);
  }
}

TEST_CASE("a balanced cluster has an empty plan") {
  for (const char* racks : {"---", "abc", "abab"}) {
    ClusterSnapshot snapshot = with_brokers(racks);
    CHECK(plan_of(snapshot).moves.empty());
    add_round_robin(snapshot, 12, 2, static_cast<int>(snapshot.brokers.size()), kGB, "large");
    add_round_robin(snapshot, 50, 3, static_cast<int>(snapshot.brokers.size()), 100, "small");
    CHECK(plan_of(snapshot).moves.empty());
  }
}

TEST_CASE("a new broker receives the fewest bytes that bring it within 10%, from every topic") {
  ClusterSnapshot snapshot = with_brokers("----");
  add_round_robin(snapshot, 60, 2, 3, kGB, "a");
  add_round_robin(snapshot, 60, 2, 3, kGB, "b");
  const RebalancePlan plan = plan_of(snapshot);
  CHECK(plan.bytes_to_copy() == 54 * kGB);  // 90% of 60
  CHECK(within_ten_percent(plan, &ReplicaLoad::bytes));
  CHECK(within_ten_percent(plan, &ReplicaLoad::leaders));
  const auto from_a = std::ranges::count_if(
      plan.moves, [](const PlannedMove& move) { return move.partition.topic == "a" && !move.adding().empty(); });
  CHECK((from_a >= 20 && from_a <= 34));
}

TEST_CASE("empty partitions are balanced by their number") {
  ClusterSnapshot snapshot = with_brokers("---");
  add_round_robin(snapshot, 6, 1, 1, 0);
  CHECK(loads_after(plan_of(snapshot), &ReplicaLoad::replicas) == std::vector<int64_t>{2, 2, 2});
}

TEST_CASE("a large partition does not move for a small gain") {
  ClusterSnapshot snapshot = with_brokers("--");
  add(snapshot, {0}, 100 * kGB);
  add(snapshot, {0}, kGB);
  CHECK(plan_of(snapshot).bytes_to_copy() == kGB);
}

TEST_CASE("an approved plan keeps its moves, or fails if it no longer fits the cluster") {
  ClusterSnapshot snapshot = with_brokers("---");
  add(snapshot, {0}, kGB);
  add(snapshot, {1}, kGB);
  RebalanceOptions options{.decommission = {0}};
  const RebalancePlan first = plan_of(snapshot, options);
  REQUIRE(first.moves.size() == 1);
  REQUIRE(first.moves[0].target == Replicas{2});
  options.approved = {.moves = first.moves};
  const auto fails_with = [&](std::string_view text) {
    const auto plan = compute_rebalance_plan(snapshot, options);
    return !plan && plan.error().code == AdminErrc::kIllegalState && plan.error().message.contains(text);
  };

  SUBCASE("although a new plan would differ") {
    add(snapshot, {2}, 9 * kGB);
    CHECK(plan_of(snapshot, options).moves.at(0).target == Replicas{2});
  }
  SUBCASE("a completed move is done") {
    finish_moving(snapshot.partitions[0], {2});
    CHECK(plan_of(snapshot, options).moves.empty());
  }
  SUBCASE("other replicas") {
    finish_moving(snapshot.partitions[0], {1});
    CHECK(fails_with("t-0 were 0 when the plan was made, and are now 1"));
  }
  SUBCASE("a target that is down") {
    snapshot.brokers.erase(2);
    CHECK(fails_with("needs broker 2, which is down"));
  }
  SUBCASE("a new replica on the broker") {
    add(snapshot, {0});
    CHECK(fails_with("t-2 must move too"));
  }
  SUBCASE("another move") {
    start_moving(snapshot.partitions[1], {2});
    CHECK(fails_with("t-1 has begun to move"));
  }
  SUBCASE("a deleted topic") {
    snapshot.partitions.clear();
    CHECK(fails_with("t-0 is no longer among its topics"));
  }
}

TEST_CASE("preferred leaders are balanced without copying, also between brokers that share no partition") {
  ClusterSnapshot snapshot = with_brokers("---");
  add(snapshot, {0, 1}, kGB);
  add(snapshot, {0, 1}, kGB);
  add(snapshot, {1, 2}, kGB);
  for (auto& entry : snapshot.brokers)
    entry.second = {std::nullopt, kGB, kGB};  // full disks keep the replicas in place
  const RebalancePlan plan = plan_of(snapshot);
  CHECK(plan.bytes_to_copy() == 0);
  CHECK(loads_after(plan, &ReplicaLoad::leaders) == std::vector<int64_t>{1, 1, 1});
}

TEST_CASE("racks come before balance") {
  ClusterSnapshot snapshot = with_brokers("aaab");
  add_round_robin(snapshot, 12, 2, 3, kGB);
  CHECK(loads_after(plan_of(snapshot), &ReplicaLoad::replicas) == std::vector<int64_t>{4, 4, 4, 12});
  CHECK(loads_after(plan_of(snapshot, {.rack_aware = false}), &ReplicaLoad::replicas) ==
        std::vector<int64_t>{6, 6, 6, 6});
}

TEST_CASE("a plan for some topics changes and counts only those") {
  ClusterSnapshot snapshot = with_brokers("--");
  add_round_robin(snapshot, 4, 1, 1, kGB, "a");
  add_round_robin(snapshot, 4, 1, 1, 9 * kGB, "b");
  const RebalancePlan plan = plan_of(snapshot, {.topics = {"a"}});
  CHECK(plan.bytes_to_copy() == 2 * kGB);
  CHECK(loads_after(plan, &ReplicaLoad::bytes) == std::vector<int64_t>{2 * kGB, 2 * kGB});
}

TEST_CASE("a lower replication factor copies nothing, and drops a replica that is not in sync") {
  ClusterSnapshot snapshot = with_brokers("---");
  add(snapshot, {0, 1, 2}, kGB).isr = {0, 2};
  CHECK(plan_of(snapshot, {.replication_factor = 2}).moves.at(0).target == Replicas{0, 2});
}

TEST_CASE("a higher replication factor is balanced with its new replicas before an existing one moves") {
  const std::vector<Replicas> assignment{{3, 0}, {1, 2}, {2, 3}, {0, 2}, {1, 0}, {2, 3}, {0, 1}, {3, 1}};
  constexpr int64_t kRankBySize[] = {0, 1, 2, 6, 3, 5, 4, 7};
  ClusterSnapshot snapshot = with_brokers("----");
  for (size_t i = 0; i < assignment.size(); ++i) add(snapshot, assignment[i], kGB - kRankBySize[i]);
  const RebalancePlan plan = plan_of(snapshot, {.replication_factor = 3});
  for (const PlannedMove& move : plan.moves) CHECK(move.adding().size() == 1);
}

TEST_CASE("a partition with an offline replica moves only if it must, and then loses that replica") {
  ClusterSnapshot snapshot = with_brokers("---.");
  add(snapshot, {0, 3}, kGB);
  add(snapshot, {3}, 0, "u");
  const RebalancePlan balance = plan_of(snapshot);
  CHECK(balance.moves.empty());
  REQUIRE(balance.skipped.size() == 2);
  CHECK((balance.skipped[0].has_leader && !balance.skipped[1].has_leader));
  CHECK(!balance.brokers.at(3).registered);
  CHECK(plan_of(snapshot, {.topics = {"t"}, .replication_factor = 3}).moves.at(0).target == Replicas{0, 1, 2});
  CHECK(plan_of(snapshot, {.decommission = {0}}).moves.at(0).target == Replicas{1, 2});
  const RebalancePlan removal = plan_of(snapshot, {.decommission = {3}});
  CHECK((removal.moves.size() == 1 && removal.bytes_to_copy() == kGB && removal.skipped.size() == 1));
}

TEST_CASE("a reassignment in progress becomes a move, with a new target if its broker has died") {
  ClusterSnapshot snapshot = with_brokers("---.");
  start_moving(add(snapshot, {0}, kGB), {1});
  start_moving(add(snapshot, {0}, kGB), {3});
  const RebalancePlan plan = plan_of(snapshot, {.decommission = {0}});
  REQUIRE(plan.moves.size() == 2);
  CHECK((plan.moves[0].in_progress && plan.moves[0].current == Replicas{0} && plan.moves[0].target == Replicas{1}));
  CHECK(plan.moves[1].target == Replicas{2});
}

TEST_CASE("no disk is filled beyond the limit") {
  ClusterSnapshot snapshot = with_brokers("--");
  add_round_robin(snapshot, 10, 1, 1, kGB);
  snapshot.brokers[1] = {std::nullopt, 100 * kGB, 78 * kGB};
  const RebalancePlan plan = plan_of(snapshot);
  CHECK((plan.bytes_to_copy() == 2 * kGB && plan.brokers[1].disk_limited));
  CHECK(rejection_of(snapshot, {.decommission = {0}}) == ErrorCode::kKafkaStorageError);
  CHECK(rejection_of(snapshot, {.decommission = {0}, .disk_percent_max = 88}) == ErrorCode::kNone);
}

TEST_CASE("plans that are rejected") {
  const struct {
    const char* racks;
    RebalanceOptions options;
    ErrorCode error;
  } cases[] = {
      {"---", {.decommission = {0}}, ErrorCode::kInvalidReplicationFactor},
      {"---.", {.decommission = {0}}, ErrorCode::kInvalidReplicationFactor},
      {"---", {.replication_factor = 4}, ErrorCode::kInvalidReplicationFactor},
      {"abcc", {.decommission = {0}}, ErrorCode::kInvalidReplicaAssignment},
      {"abcc", {.decommission = {0}, .rack_aware = false}, ErrorCode::kNone},
      {"abcc", {.decommission = {2}}, ErrorCode::kNone},
      {"ab-", {}, ErrorCode::kInvalidReplicaAssignment},
      {"ab-", {.rack_aware = false}, ErrorCode::kNone},
      {"---", {.topics = {"missing"}}, ErrorCode::kUnknownTopicOrPartition},
      {"---", {.replication_factor = 0}, ErrorCode::kInvalidRequest},
      {"---", {.disk_percent_max = 101}, ErrorCode::kInvalidRequest},
      {"----", {.decommission = {0}, .topics = {"t"}}, ErrorCode::kInvalidRequest},
  };
  for (const auto& c : cases) {
    CAPTURE(&c - cases);
    ClusterSnapshot snapshot = with_brokers(c.racks);
    add(snapshot, {0, 1, 2}, kGB);
    CHECK(rejection_of(snapshot, c.options) == c.error);
  }
}

// Places each partition on random brokers among the first `used`.
void add_random(ClusterSnapshot& snapshot, Rng& rng, int64_t count, int64_t used, int64_t size_min, int64_t size_max) {
  for (int64_t i = 0; i < count; ++i) {
    Replicas replicas;
    for (const int64_t factor = rng.between(1, 3); std::ssize(replicas) < factor;) {
      const auto id = static_cast<BrokerId>(rng.between(0, used - 1));
      if (!has_broker(replicas, id)) replicas.push_back(id);
    }
    add(snapshot, replicas, rng.between(size_min, size_max));
  }
}

// Returns the rule that a move breaks, or "".
std::string broken_rule(const ClusterSnapshot& snapshot, const RebalanceOptions& options, const PlannedMove& move) {
  const auto is_leaving = [&](BrokerId id) { return options.decommission.contains(id); };
  if (move.current != snapshot.find(move.partition)->replicas || move.target == move.current) return "a real change";
  if (std::set(move.target.begin(), move.target.end()).size() != move.target.size()) return "distinct brokers";
  if (std::ssize(move.target) != options.replication_factor.value_or(static_cast<int32_t>(move.current.size())))
    return "the factor";
  for (const BrokerId id : move.target) {
    if (is_leaving(id) || !snapshot.brokers.contains(id)) return "usable brokers";
  }
  if (options.decommission.empty()) return "";
  if (std::ranges::none_of(move.current, is_leaving)) return "only partitions of the broker";
  for (const BrokerId id : move.removing()) {
    if (!is_leaving(id) && snapshot.brokers.contains(id)) return "only replicas of the broker";
  }
  return racks_spanned(snapshot, move.target) < racks_spanned(snapshot, move.current) ? "no fewer racks" : "";
}

TEST_CASE("plans for random clusters are valid, deterministic and final") {
  for (uint64_t seed = 0; seed < 400; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    const int64_t brokers = rng.between(5, 9), rack_count = rng.between(0, 3);
    std::string racks;
    for (int64_t i = 0; i < brokers; ++i)
      racks += rack_count == 0 ? '-' : static_cast<char>('a' + rng.between(0, rack_count - 1));
    if (rng.chance(0.3)) racks[1] = '.';
    ClusterSnapshot snapshot = with_brokers(racks);
    add_random(snapshot, rng, rng.between(0, 30), rng.between(3, brokers), 0, 1000);
    add_random(snapshot, rng, rng.between(0, 30), rng.between(3, brokers), 0, 10 * kGB);
    RebalanceOptions options;
    if (seed % 3 == 1) options.decommission = {static_cast<BrokerId>(rng.between(0, 2))};
    if (seed % 3 == 2) options.replication_factor = static_cast<int32_t>(rng.between(1, 4));
    if (seed % 3 == 1 && rejection_of(snapshot, options) == ErrorCode::kInvalidReplicaAssignment) continue;

    const RebalancePlan plan = plan_of(snapshot, options);
    CHECK(boost::json::value_from(plan) == boost::json::value_from(plan_of(snapshot, options)));
    for (const PlannedMove& move : plan.moves) REQUIRE(broken_rule(snapshot, options, move) == "");
    const ClusterSnapshot after = after_plan(snapshot, plan);
    CHECK(plan_of(after, options).moves.empty());
    const size_t all_racks = racks_spanned(after, after.broker_ids());
    for (const PartitionSnapshot& p : after.partitions) {
      if (std::ranges::count(plan.skipped, p.partition, &SkippedPartition::partition) > 0) continue;
      for (const BrokerId id : options.decommission) REQUIRE(!has_broker(p.replicas, id));
      if (options.decommission.empty())
        REQUIRE(racks_spanned(after, p.replicas) == std::min(p.replicas.size(), all_racks));
    }
  }
}

TEST_CASE("random clusters end within 10%, and copy little more than the lower bound") {
  for (uint64_t seed = 0; seed < 40; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    const int64_t brokers = rng.between(5, 9);
    ClusterSnapshot snapshot = with_brokers(std::string(static_cast<size_t>(brokers), '-'));
    add_random(snapshot, rng, 400, rng.between(3, brokers - 1), kGB / 100, 10 * kGB);
    const RebalancePlan plan = plan_of(snapshot);
    CHECK(within_ten_percent(plan, &ReplicaLoad::bytes));
    CHECK(plan.bytes_to_copy() <= bytes_lower_bound(plan) * 105 / 100);
    CHECK(within_ten_percent(plan, &ReplicaLoad::leaders));
  }
}

TEST_CASE("a cluster with 100,000 partitions" * doctest::test_suite("slow")) {
  std::string racks;
  for (int i = 0; i < 12; ++i) racks += "abc";
  ClusterSnapshot snapshot = with_brokers(racks);
  add_round_robin(snapshot, 100'000, 3, 30, kGB);
  const RebalancePlan plan = plan_of(snapshot);
  CHECK(within_ten_percent(plan, &ReplicaLoad::bytes));
  CHECK(within_ten_percent(plan, &ReplicaLoad::leaders));
  CHECK(plan.bytes_to_copy() <= bytes_lower_bound(plan) * 101 / 100);
}

}  // namespace
}  // namespace kz::admin::snapshot_test
