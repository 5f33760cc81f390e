// Table-driven tests of the controller's plans for partition reassignment.
#include "core/broker/controller/reassignment_plans.h"

#include <doctest/doctest.h>

using namespace kz;
using namespace kz::broker;
using kafka::ErrorCode;

namespace {

using Brokers = std::vector<BrokerId>;
const TopicPartition kMoved{"t", 0};

// Brokers 1 to 5 are live. The first ISR member is the leader.
ControllerContext context_with(zkdata::ReplicaAssignment assignment, Brokers isr) {
  ControllerContext c;
  c.epoch = 5;
  for (const BrokerId id : {1, 2, 3, 4, 5}) c.live[id].id = id;
  ControllerContext::Partition& p = c.topics[kMoved.topic].partitions[kMoved.partition];
  p.assignment = std::move(assignment);
  if (!isr.empty()) {
    zkdata::PartitionStateNode s;
    s.leader = isr[0];
    s.leader_epoch = 7;
    s.isr = std::move(isr);
    s.controller_epoch = 4;
    s.partition_epoch = 3;
    p.leadership = std::move(s);
  }
  return c;
}

}  // namespace

TEST_CASE("an ongoing reassignment lists the target replicas first, with adding and removing replicas") {
  struct Row {
    zkdata::ReplicaAssignment now;
    Brokers target;
    zkdata::ReplicaAssignment next;
  };
  const zkdata::ReplicaAssignment moving{{4, 5, 1, 2}, {4, 5}, {1, 2}};
  for (const Row& row : {
           Row{{{1, 2, 3}, {}, {}}, {4, 5}, {{4, 5, 1, 2, 3}, {4, 5}, {1, 2, 3}}},
           Row{{{1, 2, 3}, {}, {}}, {3, 4, 2}, {{3, 4, 2, 1}, {4}, {1}}},
           Row{{{1, 2}, {}, {}}, {2, 1}, {{2, 1}, {}, {}}},
           Row{{{1, 2}, {}, {}}, {1}, {{1, 2}, {}, {2}}},
           Row{moving, {4, 3}, {{4, 3, 1, 2}, {4, 3}, {1, 2}}},  // replaced: relative to the original replicas
           Row{moving, {1, 2}, {{1, 2}, {}, {}}},                // canceled
       }) {
    const zkdata::ReplicaAssignment next = reassigned(row.now, row.target);
    CHECK(next == row.next);
    CHECK(next.target() == row.target);
  }
}

TEST_CASE("invalid reassignments get Kafka's errors") {
  struct Row {
    TopicPartition tp;
    std::optional<Brokers> wanted;
    ErrorCode code;
    std::string text;
  };
  const ControllerContext c = context_with({{1, 2}, {}, {}}, {1, 2});
  const auto invalid = ErrorCode::kInvalidReplicaAssignment;
  for (const Row& row : {
           Row{kMoved, Brokers{3, 4}, ErrorCode::kNone, ""},
           Row{kMoved, std::nullopt, ErrorCode::kNoReassignmentInProgress, "No partition reassignment is in progress."},
           Row{kMoved, Brokers{}, invalid, "Empty replica list specified in partition reassignment."},
           Row{kMoved, Brokers{3, 3}, invalid,
               "Duplicate replica ids in partition reassignment replica list: ArrayBuffer(3, 3)"},
           Row{kMoved, Brokers{3, -1}, invalid, "Invalid broker id in replica list: ArrayBuffer(3, -1)"},
           Row{kMoved, Brokers{1, 8}, invalid,
               "Replica assignment has brokers that are not alive. Replica list: ArrayBuffer(8), live broker list: "
               "Set(1, 2, 3, 4, 5)"},
           Row{{"t", 1}, Brokers{3}, ErrorCode::kUnknownTopicOrPartition, "The partition does not exist."},
           Row{{"u", 0},
               std::nullopt,
               ErrorCode::kNoReassignmentInProgress,
               "No partition reassignment is in progress."},
       }) {
    const ReassignmentPlan plan = plan_reassignments(c, {{row.tp, row.wanted}}, true);
    CHECK(plan.next.size() == (row.code == ErrorCode::kNone ? 1 : 0));
    if (row.code != ErrorCode::kNone) CHECK(plan.rejected.at(row.tp) == ApiError{row.code, row.text});
  }
  // The znode may name a broker that is not running yet, but an empty replica list is still rejected.
  CHECK(plan_reassignments(c, {{kMoved, Brokers{1, 8}}}, false).next.at(kMoved).adding == Brokers{8});
  CHECK(plan_reassignments(c, {{kMoved, Brokers{}}}, false).next.empty());
}

TEST_CASE("a reassignment cannot be canceled while only an adding replica is in sync") {
  const zkdata::ReplicaAssignment moving{{4, 5, 1, 2}, {4, 5}, {1, 2}};
  const ReassignmentTargets cancel{{kMoved, std::nullopt}};
  CHECK(plan_reassignments(context_with(moving, {4, 1}), cancel, true).next.at(kMoved).replicas == Brokers{1, 2});
  const ReassignmentPlan plan = plan_reassignments(context_with(moving, {4}), cancel, true);
  CHECK(plan.next.empty());
  CHECK(plan.rejected.at(kMoved).code == ErrorCode::kInvalidReplicaAssignment);
  // A new target that keeps the in-sync replica is allowed.
  CHECK(plan_reassignments(context_with(moving, {4}), {{kMoved, Brokers{4, 3}}}, true).rejected.empty());
}

TEST_CASE("replacing a reassignment drops the adding replicas that are no longer needed") {
  const ControllerContext c = context_with({{4, 5, 1, 2}, {4, 5}, {1, 2}}, {1, 2});
  const auto dropped = [&](const Brokers& target) {
    return plan_dropped_replicas(c, {{kMoved, reassigned(c.partition(kMoved)->assignment, target)}});
  };
  CHECK(dropped({1, 2}) == std::vector<PartitionReplica>{{kMoved, 4}, {kMoved, 5}});
  CHECK(dropped({3, 4}) == std::vector<PartitionReplica>{{kMoved, 5}});
  CHECK(dropped({4, 5}).empty());
}

TEST_CASE("a reassignment is complete when all target replicas are in sync and one is live") {
  struct Row {
    zkdata::ReplicaAssignment assignment;
    Brokers isr;
    std::vector<BrokerId> dead;
    bool complete;
  };
  const zkdata::ReplicaAssignment moving{{4, 5, 1, 2}, {4, 5}, {1, 2}};
  for (const Row& row : {
           Row{moving, {1, 2}, {}, false},
           Row{moving, {1, 2, 4}, {}, false},
           Row{moving, {1, 4, 5}, {}, true},
           Row{moving, {1, 4, 5}, {4}, true},
           Row{moving, {1, 4, 5}, {4, 5}, false},
           Row{moving, {}, {}, false},
           Row{{{1, 2}, {}, {2}}, {1, 2}, {}, true},
           Row{{{2, 1}, {}, {}}, {1}, {2}, true},  // reordering completes immediately
       }) {
    ControllerContext c = context_with(row.assignment, row.isr);
    for (const BrokerId id : row.dead) c.live.erase(id);
    CHECK(reassignment_complete(c, kMoved) == row.complete);
  }
}

TEST_CASE("reassignments to a broker resume when it starts") {
  ControllerContext c = context_with({{4, 5, 1, 2}, {4, 5}, {1, 2}}, {1, 2});
  CHECK(reassignments_to(c, Brokers{4}) == std::vector<TopicPartition>{kMoved});
  CHECK(reassignments_to(c, Brokers{1}).empty());
  CHECK(reassignments_to(c, std::nullopt) == std::vector<TopicPartition>{kMoved});
  CHECK(reassignments_to(context_with({{1, 2}, {}, {}}, {1}), std::nullopt).empty());
  c.to_delete.insert(kMoved.topic);
  CHECK(reassignments_to(c, std::nullopt).empty());
}

TEST_CASE("bumping the leader epoch leaves the leader and ISR unchanged") {
  const ControllerContext c = context_with({{4, 1}, {4}, {1}}, {1});
  const std::vector<StateChange> changes = plan_new_epochs(c, {kMoved, {"u", 0}});
  REQUIRE(changes.size() == 1);
  zkdata::PartitionStateNode expected = *c.partition(kMoved)->leadership;
  expected.leader_epoch = 8;
  expected.controller_epoch = 5;
  CHECK(changes[0] == StateChange{kMoved, expected, {4, 1}});
}

TEST_CASE("new and completed entries of /admin/reassign_partitions are detected") {
  const ControllerContext c = context_with({{4, 5, 1, 2}, {4, 5}, {1, 2}}, {1, 2});
  const TopicPartition other{"u", 0};
  CHECK(plan_listed(c, {{kMoved, {4, 5}}}).empty());
  CHECK(plan_listed(c, {{kMoved, {4, 3}}, {other, {1}}}).size() == 2);

  const ControllerContext done = context_with({{4, 5}, {}, {}}, {4, 5});
  const ListedReplicas listed{{kMoved, {4, 5}}, {other, {1}}};
  CHECK(plan_unlisting(done, listed, {kMoved}, UnlistReason::kCompleted) == ListedReplicas{{other, {1}}});
  // This entry is a new one, written meanwhile.
  CHECK(plan_unlisting(done, {{kMoved, {3}}}, {kMoved}, UnlistReason::kCompleted).size() == 1);
  CHECK(plan_unlisting(done, {{kMoved, {3}}}, {kMoved}, UnlistReason::kObsolete).empty());
}
