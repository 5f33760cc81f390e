// The steps by which an internal topic with a capped replication factor gains replicas.
#include "core/broker/admin/capped_topics.h"

#include <doctest/doctest.h>

namespace kz::broker {
namespace {

TEST_CASE("a capped topic grows to its factor, unless an operator has lowered it") {
  ControllerContext context;
  auto& partitions = context.topics["t"].partitions;
  for (const int32_t index : {0, 1}) {
    partitions[index].assignment.replicas = {0};
    partitions[index].leadership = zkdata::PartitionStateNode{.leader = 0, .isr = {0}};
  }
  for (const BrokerId id : {0, 1, 2}) context.live[id];
  const auto target = [&](int32_t index, int32_t factor) {
    const ReassignmentTargets targets = plan_growth(context, "t", 1, factor).targets;
    return targets.contains({"t", index}) ? *targets.at({"t", index}) : std::vector<BrokerId>();
  };

  SUBCASE("the factor is recorded first") {
    const GrowthStep step = plan_growth(context, "t", std::nullopt, 3);
    CHECK(step.reached == 1);
    CHECK(step.targets.empty());
  }
  SUBCASE("the leader stays, and the new replicas are spread") {
    CHECK(target(0, 5) == std::vector<BrokerId>{0, 1, 2});
    CHECK(target(0, 2) == std::vector<BrokerId>{0, 1});
    CHECK(target(1, 2) == std::vector<BrokerId>{0, 2});
    CHECK(target(0, 1).empty());
  }
  SUBCASE("another rack is preferred") {
    context.live[0].rack = context.live[1].rack = "a";
    context.live[2].rack = "b";
    CHECK(target(0, 2) == std::vector<BrokerId>{0, 2});
  }
  SUBCASE("a broker that is stopping and a partition without a leader are left out") {
    context.shutting_down = {1};
    partitions[1].leadership->leader = kNoLeader;
    CHECK(target(0, 3) == std::vector<BrokerId>{0, 2});
    CHECK(target(1, 3).empty());
  }
  SUBCASE("a reassignment is neither replaced nor counted") {
    partitions[0].assignment = {{0, 1}, {1}, {}};
    CHECK(target(1, 3).empty());
    partitions[1].assignment = partitions[0].assignment;
    CHECK(!plan_growth(context, "t", 1, 3).reached);
    partitions[0].assignment.adding = partitions[1].assignment.adding = {};
    CHECK(plan_growth(context, "t", 1, 3).reached == 2);
  }
  SUBCASE("a factor below the recorded one stays") {
    const GrowthStep step = plan_growth(context, "t", 2, 3);
    CHECK(!step.reached);
    CHECK(step.targets.empty());
  }
}

}  // namespace
}  // namespace kz::broker
