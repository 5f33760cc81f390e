// The rules for the health of partitions and ZooKeeper servers, which all front ends share.
#include "core/admin/partition_health.h"

#include <doctest/doctest.h>

#include "core/admin/zookeeper_health.h"

namespace kz::admin {
namespace {

client::PartitionInfo judged_partition(BrokerId leader, const std::vector<BrokerId>& replicas,
                                       const std::vector<BrokerId>& isr) {
  client::PartitionInfo p;
  p.leader = leader;
  p.replicas = replicas;
  p.isr = isr;
  return p;
}

TEST_CASE("a partition has its most severe condition") {
  const TopicPartition tp{"t", 0};
  CHECK(partition_health(tp, judged_partition(1, {1, 2}, {1, 2}), {}, 2) == PartitionHealth::kHealthy);
  CHECK(partition_health(tp, judged_partition(1, {1, 2}, {1}), {}, 1) == PartitionHealth::kUnderReplicated);
  CHECK(partition_health(tp, judged_partition(1, {1, 2}, {1, 2}), {}, 3) == PartitionHealth::kTooFewReplicas);
  CHECK(partition_health(tp, judged_partition(1, {1, 2}, {1}), {}, 3) == PartitionHealth::kUnderMinIsr);
  CHECK(partition_health(tp, judged_partition(-1, {1, 2}, {1}), {}, 2) == PartitionHealth::kOffline);
}

TEST_CASE("neither an offline partition nor an adding replica counts as under-replicated") {
  Topics topics;
  topics["t"].partitions[0] = judged_partition(-1, {1, 2}, {1});
  topics["t"].partitions[1] = judged_partition(1, {3, 1, 2}, {1, 2});
  topics["u"].partitions[0] = judged_partition(1, {3, 1, 2}, {1});
  topics["u"].partitions[1] = judged_partition(1, {1, 2}, {1});  // the metadata does not show its move yet
  Reassignments moves;
  moves[{"t", 1}].adding = moves[{"u", 0}].adding = moves[{"u", 1}].adding = {3};
  CHECK(count_unhealthy(topics, moves).under_replicated == 2);
  CHECK(count_unhealthy(topics, moves).offline == 1);
  CHECK(count_unhealthy(topics, {}).under_replicated == 3);
}

TEST_CASE("a preferred election needs a first replica that is in sync") {
  CHECK(leadership_of(judged_partition(2, {1, 2}, {2, 1})) == Leadership::kAwaitsElection);
  CHECK(leadership_of(judged_partition(1, {1, 2}, {2, 1})) == Leadership::kPreferred);
  CHECK(leadership_of(judged_partition(2, {1, 2}, {2})) == Leadership::kNotElectable);
  CHECK(leadership_of(judged_partition(-1, {1, 2}, {1})) == Leadership::kNotElectable);
}

TEST_CASE("the response to srvr shows a quorum, its lack, or nothing") {
  const ZooKeeperHealth leader = parse_srvr("Zookeeper version: 3.9.3\nZxid: 0x100000002\nMode: leader\n");
  CHECK(leader.has_quorum());
  CHECK(leader.statistics.at("Zxid") == "0x100000002");
  CHECK(parse_srvr("READ-ONLY mode; serving only read-only clients\nMode: read-only\n").lacks_quorum());
  CHECK(parse_srvr("This ZooKeeper instance is not currently serving requests\n").lacks_quorum());
  const ZooKeeperHealth other = parse_srvr("HTTP/1.1 400 Bad Request\r\nServer: x\r\n");
  CHECK(!other.has_quorum());
  CHECK(!other.lacks_quorum());
  CHECK(other.statistics.empty());
}

}  // namespace
}  // namespace kz::admin
