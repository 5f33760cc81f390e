// The client's cached partition metadata.
#include "core/client/partitions.h"

#include <doctest/doctest.h>

#include "core/client/cluster.h"

namespace kz::client {
namespace {

TEST_CASE("partitions are sorted regardless of their order in the response") {
  kafka::MetadataResponse response;
  response.brokers.emplace_back();
  auto& topic = response.topics.emplace_back();
  topic.name = "t";
  for (const int32_t index : {2, 0, 5}) {
    auto& p = topic.partitions.emplace_back();
    p.partition_index = index;
    p.leader_id = 10 + index;
    p.replica_nodes = {1, 2, 3, 4};
  }
  const Cluster cluster = cluster_from(std::move(response));
  const Partitions& partitions = cluster.topics.at("t").partitions;
  std::vector<int32_t> indexes;
  for (const auto& [index, p] : partitions) indexes.push_back(index);
  CHECK(indexes == std::vector<int32_t>{0, 2, 5});
  CHECK(partitions.rbegin()->first == 5);
  CHECK(partitions.contains(2));
  CHECK_FALSE(partitions.contains(1));
  CHECK(cluster.leader({"t", 2}) == 12);
  CHECK(cluster.leader({"t", 1}) == -1);
  CHECK(cluster.leader({"t", 6}) == -1);
  CHECK(cluster.find({"t", 5})->replicas == BrokerIds{1, 2, 3, 4});
}

TEST_CASE("operator[] inserts a missing partition in sorted order") {
  Partitions partitions;
  partitions[3].leader = 3;
  partitions[1].leader = 1;
  partitions[3].leader = 4;
  CHECK(partitions.size() == 2);
  CHECK(partitions.begin()->first == 1);
  CHECK(partitions.find(3)->second.leader == 4);
  CHECK(partitions.find(2) == partitions.end());
}

}  // namespace
}  // namespace kz::client
