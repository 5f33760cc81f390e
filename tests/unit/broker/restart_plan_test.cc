// Table-driven test of how a restarted broker changes a partition state that no controller has updated.
#include "core/broker/election/restart_plan.h"

#include <doctest/doctest.h>

using namespace kz;
using namespace kz::broker;

TEST_CASE("a restarted broker gives up its old leadership, and leaves the ISR unless it is the best replica left") {
  using enum LogCondition;
  using Isr = std::vector<BrokerId>;
  enum Expected { kUnchanged, kWrite, kWait };
  struct Row {
    const char* what;
    BrokerId leader;
    Isr isr;
    LogCondition log;
    bool others_registered;
    bool may_wait;
    Expected outcome;
    BrokerId new_leader = kNoLeader;
    Isr new_isr{};
    bool unverified = false;
    bool must_not_lead = false;
  };
  const Row rows[] = {
      {"a controller saw the failure", 2, {2, 3}, kMissing, true, true, kUnchanged},
      {"leader after a power loss", 1, {1, 2, 3}, kUncertain, true, true, kWrite, kNoLeader, {2, 3}},
      {"follower with an empty disk", 2, {1, 2, 3}, kMissing, true, true, kWrite, 2, {2, 3}},
      {"power loss, the others are down", 1, {1, 2}, kUncertain, false, true, kWrite, kNoLeader, {2}},
      {"killed, a controller may still act", 1, {1, 2, 3}, kComplete, true, true, kWait},
      {"killed, no controller has acted", 1, {1, 2, 3}, kComplete, true, false, kWrite, kNoLeader, {2, 3}},
      {"all were killed, this was the leader", 1, {1, 2, 3}, kComplete, false, true, kWrite, kNoLeader, {1, 2, 3}},
      {"all were killed, this was a follower", 2, {1, 2, 3}, kComplete, false, true, kUnchanged},
      {"last in sync after a power loss", 1, {1}, kUncertain, false, true, kWrite, kNoLeader, {1}, true},
      {"last in sync after a clean shutdown", kNoLeader, {1}, kComplete, false, true, kUnchanged},
      {"complete, and the registered member cannot lead", kNoLeader, {1, 2}, kComplete, true, true, kUnchanged},
      {"last in sync with an empty disk", 1, {1}, kMissing, false, true, kWrite, kNoLeader, {1}, true, true},
      {"the same, seen by a controller", kNoLeader, {1}, kMissing, false, true, kWrite, kNoLeader, {1}, true, true},
  };
  for (const Row& row : rows) {
    CAPTURE(row.what);
    const zkdata::PartitionStateNode state{row.leader, 7, row.isr, 4, false, 3};
    const RestartPlan plan = plan_restart({1, state, row.log, row.others_registered, row.may_wait});
    CHECK(plan.wait == (row.outcome == kWait));
    CHECK(plan.must_not_lead == row.must_not_lead);
    REQUIRE(plan.state.has_value() == (row.outcome == kWrite));
    if (plan.state)
      CHECK(*plan.state == zkdata::PartitionStateNode{row.new_leader, 8, row.new_isr, 4, false, 3, row.unverified});
  }
}

TEST_CASE("a replica that may have lost records writes a new version of a state without a leader") {
  using enum LogCondition;
  for (const bool unverified : {false, true}) {
    CAPTURE(unverified);
    const zkdata::PartitionStateNode state{kNoLeader, 7, {1}, 4, false, 3, unverified};
    for (const BrokerId self : {1, 2}) {
      CHECK_FALSE(plan_restart({self, state, kComplete, false, true}).state);
      if (self == 1 && !unverified) continue;  // it sets the mark
      CHECK(plan_restart({self, state, kUncertain, false, true}).state == state);
      CHECK(plan_restart({self, state, kMissing, false, true}).state == state);
    }
  }
}

TEST_CASE("a log with a higher epoch than ZooKeeper's state raises that epoch, and discredits the ISR") {
  RestartInput input{1, {2, 3, {2, 3}, 4, false, 5}, LogCondition::kComplete, false, true, 7};
  CHECK(plan_restart(input).state == zkdata::PartitionStateNode{kNoLeader, 8, {1}, 4, false, 5, true});
  input.other_isr_member_registered = true;
  input.state.isr = {1, 2};
  CHECK(plan_restart(input).state == zkdata::PartitionStateNode{2, 8, {2}, 4, false, 5});

  RestartInput alone{1, {1, 3, {1}, 4, false, 5}, LogCondition::kUncertain, false, true, 7, false};
  CHECK(plan_restart(alone).state == zkdata::PartitionStateNode{1, 8, {1}, 4, false, 5});
  alone.log_epoch = 3;
  CHECK_FALSE(plan_restart(alone).state);
}
