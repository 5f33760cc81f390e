// The controller's plans for broker changes, requested elections and topic deletion.
#include "core/broker/controller/cluster_plans.h"

#include <doctest/doctest.h>

using namespace kz;
using namespace kz::broker;
using kafka::ErrorCode;

namespace {

using Ids = std::vector<BrokerId>;

BrokerNodes nodes(std::initializer_list<std::pair<BrokerId, int64_t>> epochs) {
  BrokerNodes out;
  for (const auto& [id, epoch] : epochs) {
    out[id].id = id;
    out[id].epoch = epoch;
  }
  return out;
}

void lead(ControllerContext& c, const TopicPartition& tp, Ids replicas, BrokerId leader, Ids isr) {
  ControllerContext::Partition& p = c.topics[tp.topic].partitions[tp.partition];
  p.assignment.replicas = std::move(replicas);
  p.leadership.emplace();
  p.leadership->leader = leader;
  p.leadership->isr = std::move(isr);
}

}  // namespace

TEST_CASE("compare_brokers finds added, bounced and dead brokers") {
  const BrokerChanges c = compare_brokers(nodes({{1, 10}, {2, 20}, {3, 30}}), nodes({{1, 10}, {3, 31}, {4, 40}}));
  CHECK(c.added == Ids{4});
  CHECK(c.bounced == Ids{3});
  CHECK(c.dead == Ids{2});
  CHECK(compare_brokers(nodes({{1, 10}}), nodes({{1, 10}})).empty());
}

TEST_CASE("controlled shutdown moves only partitions that have other replicas") {
  ControllerContext c;
  c.live = nodes({{1, 1}, {2, 2}});
  lead(c, {"led", 0}, {1, 2}, 1, {1, 2});
  lead(c, {"followed", 0}, {2, 1}, 2, {1, 2});
  lead(c, {"alone", 0}, {1}, 1, {1});
  lead(c, {"going", 0}, {1, 2}, 1, {1, 2});
  lead(c, {"elsewhere", 0}, {2}, 2, {2});
  c.to_delete = {"going"};
  const ShutdownPlan plan = plan_shutdown(c, 1);
  CHECK(plan.led == std::vector<TopicPartition>{{"led", 0}});
  CHECK(plan.followed == std::vector<PartitionReplica>{{{"followed", 0}, 1}});
}

TEST_CASE("requested preferred and unclean elections select only the partitions that need them") {
  ControllerContext c;
  c.live = nodes({{1, 1}, {2, 2}});
  lead(c, {"away", 0}, {1, 2}, 2, {1, 2});
  lead(c, {"home", 0}, {1, 2}, 1, {1, 2});
  lead(c, {"headless", 0}, {1, 2}, kNoLeader, {9});
  const std::vector<TopicPartition> named = {{"away", 0}, {"home", 0}, {"headless", 0}, {"none", 0}, {"away", 0}};
  const RequestedElections preferred = plan_requested_elections(c, named, false, false);
  CHECK(preferred.partitions == std::vector<TopicPartition>{{"away", 0}, {"headless", 0}});
  CHECK(preferred.rejected == PartitionErrors{{{"home", 0}, ErrorCode::kElectionNotNeeded},
                                              {{"none", 0}, ErrorCode::kUnknownTopicOrPartition}});
  const RequestedElections unclean = plan_requested_elections(c, {}, true, true);
  CHECK(unclean.partitions == std::vector<TopicPartition>{{"headless", 0}});
  CHECK(unclean.rejected.empty());
}

TEST_CASE("preferred leaders are elected when a broker's imbalance exceeds the threshold") {
  ControllerContext c;
  c.live = nodes({{1, 1}, {2, 2}});
  for (int32_t i = 0; i < 10; ++i) lead(c, {"t", i}, {1, 2}, i < 1 ? 2 : 1, {1, 2});
  CHECK(plan_rebalance(c, 10).empty());
  CHECK(plan_rebalance(c, 9) == std::vector<TopicPartition>{{"t", 0}});
  // A partition whose preferred leader is out of sync adds to the imbalance but cannot move.
  lead(c, {"t", 1}, {1, 2}, 2, {2});
  CHECK(plan_rebalance(c, 10) == std::vector<TopicPartition>{{"t", 0}});
  // A reassignment can take days, and does not delay the election.
  lead(c, {"t", 0}, {1, 2, 3}, 2, {1, 2});
  c.topics["t"].partitions[0].assignment.adding = {3};
  CHECK(plan_rebalance(c, 10) == std::vector<TopicPartition>{{"t", 0}});
}

TEST_CASE("a topic's znodes are deleted after all its replicas, even if the deletion was halted") {
  ControllerContext c;
  c.live = nodes({{1, 1}});
  for (const char* topic : {"gone", "new", "stuck", "kept"}) lead(c, {topic, 0}, {1}, 1, {1});
  c.to_delete = {"gone", "new", "stuck"};
  c.deletion_ineligible = {"gone", "stuck"};
  c.set_replica_state({{"gone", 0}, 1}, ReplicaState::kDeletionSuccessful);
  c.set_replica_state({{"new", 0}, 1}, ReplicaState::kOnline);
  c.set_replica_state({{"stuck", 0}, 1}, ReplicaState::kDeletionIneligible);
  DeletionPlan plan = plan_deletions(c);
  CHECK(plan.finished == std::vector<std::string>{"gone"});
  CHECK(plan.start == std::vector<std::string>{"new"});
  c.remove_topic("gone");
  c.deletion_ineligible.clear();
  plan = plan_deletions(c);
  CHECK(plan.start == std::vector<std::string>{"new", "stuck"});
  CHECK(plan.retry == std::vector<PartitionReplica>{{{"stuck", 0}, 1}});
}
