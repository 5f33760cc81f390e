// Table-driven tests of the controller's plans for partition state changes.
#include "core/broker/controller/partition_plans.h"

#include <doctest/doctest.h>

#include <algorithm>

using namespace kz;
using namespace kz::broker;
using kafka::ErrorCode;

namespace {

// Brokers 1 to 3 are live, with epochs of 10 times their ids. The controller epoch is 5.
ControllerContext three_broker_context() {
  ControllerContext c;
  c.epoch = 5;
  for (const BrokerId id : {1, 2, 3}) {
    c.live[id].id = id;
    c.live[id].epoch = 10 * id;
  }
  return c;
}

zkdata::PartitionStateNode state(BrokerId leader, std::vector<BrokerId> isr, LeaderEpoch epoch = 7,
                                 int32_t version = 3) {
  zkdata::PartitionStateNode s;
  s.leader = leader;
  s.leader_epoch = epoch;
  s.isr = std::move(isr);
  s.controller_epoch = 4;
  s.partition_epoch = version;
  return s;
}

void add(ControllerContext& c, const TopicPartition& tp, std::vector<BrokerId> replicas,
         std::optional<zkdata::PartitionStateNode> leadership = std::nullopt) {
  ControllerContext::Partition& p = c.topics[tp.topic].partitions[tp.partition];
  p.assignment.replicas = std::move(replicas);
  p.leadership = std::move(leadership);
}

using Ids = std::vector<BrokerId>;
const TopicPartition kPlanned{"t", 0};

}  // namespace

TEST_CASE("the first leader is the first live replica, and all live ones are in sync") {
  struct Row {
    Ids replicas;
    Ids isr;  // empty: rejected
  };
  for (const Row& row : {Row{{2, 1}, {2, 1}}, Row{{9, 3, 1}, {3, 1}}, Row{{9}, {}}, Row{{}, {}}}) {
    ControllerContext c = three_broker_context();
    add(c, kPlanned, row.replicas);
    const StatePlan plan = plan_new_partitions(c, {kPlanned});
    CHECK(plan.rejected.size() == (row.isr.empty() ? 1 : 0));
    REQUIRE(plan.changes.size() == (row.isr.empty() ? 0 : 1));
    if (row.isr.empty()) continue;
    const StateChange& change = plan.changes[0];
    CHECK(change.state.leader == row.isr[0]);
    CHECK(change.state.isr == row.isr);
    CHECK(change.state.leader_epoch == 0);
    CHECK(change.state.controller_epoch == 5);
    CHECK(change.recipients == row.isr);
  }
}

TEST_CASE("znodes of new partitions: parents first, the states last") {
  ControllerContext c = three_broker_context();
  add(c, {"a", 0}, {1});
  add(c, {"a", 1}, {1});
  add(c, {"b", 0}, {1});
  std::vector<std::string> paths;
  for (const ZkOp& op : create_ops(plan_new_partitions(c, {{"a", 0}, {"a", 1}, {"b", 0}}))) paths.push_back(op.path);
  CHECK(paths == std::vector<std::string>{"/brokers/topics/a/partitions", "/brokers/topics/b/partitions",
                                          "/brokers/topics/a/partitions/0", "/brokers/topics/a/partitions/1",
                                          "/brokers/topics/b/partitions/0", "/brokers/topics/a/partitions/0/state",
                                          "/brokers/topics/a/partitions/1/state",
                                          "/brokers/topics/b/partitions/0/state"});
}

TEST_CASE("each election strategy picks the expected leader and ISR") {
  struct Row {
    const char* what;
    ElectionKind kind;
    Ids replicas;
    zkdata::PartitionStateNode now;
    Ids leaving;
    bool unclean;
    BrokerId leader;  // -1: rejected
    Ids isr;
  };
  using enum ElectionKind;
  const Row rows[] = {
      {"the leader died", kOffline, {9, 2, 1}, state(9, {9, 1, 2}), {}, false, 2, {1, 2}},
      {"no replica is live", kOffline, {9, 8}, state(-1, {9}), {}, true, -1, {}},
      {"the only replica has returned", kOffline, {2}, state(-1, {2}), {}, false, 2, {2}},
      {"back to the preferred leader", kPreferred, {1, 2}, state(2, {1, 2}), {}, false, 1, {1, 2}},
      {"the preferred leader lags", kPreferred, {1, 2}, state(2, {2}), {}, false, -1, {}},
      {"the preferred leader is dead", kPreferred, {9, 2}, state(2, {9, 2}), {}, false, -1, {}},
      {"the leader shuts down", kControlledShutdown, {1, 2}, state(1, {1, 2}), {1}, false, 2, {2}},
      {"the leader shuts down and is the only ISR member",
       kControlledShutdown,
       {1, 2},
       state(1, {1}),
       {1},
       false,
       -1,
       {}},
  };
  for (const Row& row : rows) {
    CAPTURE(row.what);
    ControllerContext c = three_broker_context();
    add(c, kPlanned, row.replicas, row.now);
    c.shutting_down.insert(row.leaving.begin(), row.leaving.end());
    ElectionRules rules;
    rules.kind = row.kind;
    if (row.unclean) rules.unclean_topics = {"t"};
    const StatePlan plan = plan_elections(c, {kPlanned}, rules);
    if (row.leader == -1) {
      CHECK(plan.changes.empty());
      CHECK(plan.rejected.at(kPlanned) == (row.kind == kPreferred ? ErrorCode::kPreferredLeaderNotAvailable
                                                                  : ErrorCode::kEligibleLeadersNotAvailable));
      continue;
    }
    REQUIRE(plan.changes.size() == 1);
    const zkdata::PartitionStateNode& then = plan.changes[0].state;
    CHECK(then.leader == row.leader);
    CHECK(then.isr == row.isr);
    CHECK(then.leader_epoch == row.now.leader_epoch + 1);
    CHECK(then.controller_epoch == 5);
    CHECK(then.partition_epoch == row.now.partition_epoch);
    CHECK(then.recovering == row.unclean);
  }
}

TEST_CASE("a state that a later controller wrote is not touched") {
  ControllerContext c = three_broker_context();
  zkdata::PartitionStateNode later = state(9, {9, 1});
  later.controller_epoch = 6;
  add(c, kPlanned, {9, 1}, later);
  CHECK(plan_elections(c, {kPlanned}, {}).rejected.at(kPlanned) == ErrorCode::kUnknownTopicOrPartition);
  CHECK(plan_isr_removal(c, {{kPlanned, 9}}).changes.empty());
}

TEST_CASE("failed replicas leave the ISR in one write; the last member stays but does not lead") {
  struct Row {
    zkdata::PartitionStateNode now;
    Ids failed;
    BrokerId leader;
    Ids isr;  // empty: nothing to write
  };
  const Row rows[] = {
      {state(1, {1, 2, 3}), {2}, 1, {1, 3}}, {state(1, {1, 2, 3}), {2, 3}, 1, {1}}, {state(1, {1}), {1}, -1, {1}},
      {state(1, {1, 3}), {2}, 0, {}},        {state(-1, {1}), {1}, 0, {}},          {state(2, {1, 2}), {1, 2}, -1, {2}},
  };
  for (const Row& row : rows) {
    ControllerContext c = three_broker_context();
    add(c, kPlanned, {1, 2, 3}, row.now);
    std::vector<PartitionReplica> failed;
    for (const BrokerId id : row.failed) failed.push_back({kPlanned, id});
    const StatePlan plan = plan_isr_removal(c, failed);
    REQUIRE(plan.changes.size() == (row.isr.empty() ? 0 : 1));
    if (row.isr.empty()) continue;
    CHECK(plan.changes[0].state.leader == row.leader);
    CHECK(plan.changes[0].state.isr == row.isr);
    CHECK(plan.changes[0].state.leader_epoch == row.now.leader_epoch + 1);
    for (const BrokerId id : row.failed) CHECK(std::ranges::count(plan.changes[0].recipients, id) == 0);
  }
}

TEST_CASE("AlterPartition: proposals are validated against the current state") {
  // Current state: leader 1, leader epoch 7, partition epoch 3, ISR {1, 2}.
  struct Row {
    const char* what;
    IsrProposal wanted;
    ErrorCode code;  // kNone: written
  };
  const Row rows[] = {
      {"a follower falls behind", {kPlanned, 1, 7, {1}, false, 3}, ErrorCode::kNone},
      {"a follower has caught up", {kPlanned, 1, 7, {1, 2, 3}, false, 3}, ErrorCode::kNone},
      {"from before the last election", {kPlanned, 1, 6, {1}, false, 3}, ErrorCode::kFencedLeaderEpoch},
      {"this controller is an old one", {kPlanned, 1, 8, {1}, false, 3}, ErrorCode::kNotController},
      {"this controller missed a change", {kPlanned, 1, 7, {1}, false, 4}, ErrorCode::kNotController},
      {"stale partition epoch", {kPlanned, 1, 7, {1}, false, 2}, ErrorCode::kInvalidUpdateVersion},
      {"the ISR contains a dead broker", {kPlanned, 1, 7, {1, 9}, false, 3}, ErrorCode::kIneligibleReplica},
      {"not the leader", {kPlanned, 2, 7, {2}, false, 3}, ErrorCode::kInvalidRequest},
      {"without the leader", {kPlanned, 1, 7, {2}, false, 3}, ErrorCode::kInvalidRequest},
      {"back into recovery", {kPlanned, 1, 7, {1}, true, 3}, ErrorCode::kInvalidRequest},
      {"no such partition", {{"u", 0}, 1, 7, {1}, false, 3}, ErrorCode::kUnknownTopicOrPartition},
  };
  for (const Row& row : rows) {
    CAPTURE(row.what);
    ControllerContext c = three_broker_context();
    add(c, kPlanned, {1, 2, 3}, state(1, {1, 2}));
    const IsrPlan plan = plan_alter_partitions(c, {row.wanted});
    CHECK(plan.unchanged.empty());
    if (row.code != ErrorCode::kNone) {
      CHECK(plan.rejected.at(row.wanted.tp) == row.code);
      CHECK(plan.changes.empty());
      continue;
    }
    REQUIRE(plan.changes.size() == 1);
    CHECK(plan.changes[0].state.isr == row.wanted.isr);
    CHECK(plan.changes[0].state.leader_epoch == 7);
    CHECK(plan.changes[0].state.partition_epoch == 3);
  }
  // The response was lost, and the leader retries with the old partition epoch.
  ControllerContext c = three_broker_context();
  add(c, kPlanned, {1, 2, 3}, state(1, {1, 2}));
  CHECK(plan_alter_partitions(c, {{kPlanned, 1, 7, {1, 2}, false, 2}}).unchanged ==
        std::vector<TopicPartition>{kPlanned});
  // A Kafka 2.7 leader proposes adding a dead broker.
  const IsrPlan of_old = plan_alter_partitions(c, {{kPlanned, 1, 7, {1, 2, 9}, false, 3, false}});
  REQUIRE(of_old.changes.size() == 1);
  CHECK(of_old.changes[0].state.isr == std::vector<BrokerId>{1, 2});
  // A retry of that proposal is recognized. A stale proposal that omits an ISR member is still rejected.
  CHECK(plan_alter_partitions(c, {{kPlanned, 1, 7, {1, 2, 9}, false, 2, false}}).unchanged.size() == 1);
  CHECK(plan_alter_partitions(c, {{kPlanned, 1, 7, {1, 3}, false, 2, false}}).rejected.size() == 1);
}

TEST_CASE("AlterPartition: a replica does not join the ISR for what it fetched before it restarted (KAFKA-14139)") {
  ControllerContext c = three_broker_context();
  add(c, kPlanned, {1, 2, 3}, state(1, {1, 2}));
  c.partition(kPlanned)->leadership_zxid = 15;  // before brokers 2 and 3 registered
  const IsrProposal proposal{kPlanned, 1, 7, {1, 2, 3}, false, 3};
  const IsrPlan first = plan_alter_partitions(c, {proposal});
  REQUIRE(first.changes.size() == 1);
  CHECK(first.changes[0].state.isr == Ids{1, 2});

  // The new version is written. A retry of the old proposal gets the same response; a new proposal succeeds.
  c.partition(kPlanned)->leadership->partition_epoch = 4;
  c.partition(kPlanned)->leadership_zxid = 31;
  CHECK(plan_alter_partitions(c, {proposal}).unchanged == std::vector<TopicPartition>{kPlanned});
  const IsrPlan next = plan_alter_partitions(c, {{kPlanned, 1, 7, {1, 2, 3}, false, 4}});
  REQUIRE(next.changes.size() == 1);
  CHECK(next.changes[0].state.isr == Ids{1, 2, 3});
}
