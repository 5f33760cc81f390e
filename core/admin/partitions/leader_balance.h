// Balances preferred leaders by reordering replica lists, and plans their election. Pure and deterministic.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "core/admin/partitions/cluster_snapshot.h"

namespace kz::admin {

// `counts` has the number of partitions of which each broker is the preferred leader. It must include all brokers of
// `reorderable`, the lists that may change. Later lists are changed first.
void balance_preferred_leaders(std::map<BrokerId, int64_t> counts, const std::vector<Replicas*>& reorderable);

struct PreferredElectionPlan {
  struct LeaderChange {
    BrokerId from, to;
  };
  std::map<TopicPartition, LeaderChange> changes{};
  int64_t out_of_sync = 0;  // the partitions whose preferred replica cannot take over
};
// Says what a preferred election would do to these partitions, or to all if there are none.
PreferredElectionPlan plan_preferred_elections(const ClusterSnapshot& snapshot,
                                               const std::set<TopicPartition>& selected);

}  // namespace kz::admin
