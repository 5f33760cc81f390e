#include "core/admin/partitions/leader_balance.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/admin/partition_health.h"
#include "core/admin/partitions/balance_range.h"

namespace kz::admin {
namespace {

// A graph with an edge from A to B if A is the preferred leader of a partition that has a replica on B. Leadership
// shifts along a path, because two brokers may have no partition in common.
class LeaderGraph {
 public:
  explicit LeaderGraph(std::map<BrokerId, int64_t> counts) : counts_(std::move(counts)) {}

  void add(Replicas* replicas) {
    for (size_t i = 1; i < replicas->size(); ++i) edges_[replicas->front()][(*replicas)[i]].push_back(replicas);
  }

  void balance() {
    int64_t total = 0;
    for (const auto& entry : counts_) total += entry.second;
    const BalanceRange range(total, counts_.size());
    // A shift can open a path for a broker that had none, so the passes repeat until one changes nothing.
    for (bool changed = true; changed;) {
      changed = false;
      std::set<BrokerId> sources;
      for (const auto& entry : counts_) sources.insert(entry.first);
      while (!sources.empty()) {
        const BrokerId source = *std::ranges::max_element(sources, {}, [&](BrokerId id) { return counts_[id]; });
        if (shift_from(source, range)) {
          changed = true;
        } else {
          sources.erase(source);
        }
      }
    }
  }

 private:
  // Shifts one leadership to the reachable broker that has the fewest, along a shortest path.
  bool shift_from(BrokerId source, const BalanceRange& range) {
    const auto worthwhile = [&](int64_t count) {
      return counts_[source] - count >= 2 && range.should_shift(counts_[source], count);
    };
    const int64_t fewest = std::ranges::min_element(counts_, {}, [](const auto& e) { return e.second; })->second;
    if (!worthwhile(fewest)) return false;

    std::map<BrokerId, Replicas*> reached_by{{source, nullptr}};
    std::vector<BrokerId> queue{source};
    BrokerId best = source;
    for (size_t next = 0; next < queue.size() && counts_[best] > fewest; ++next) {
      const BrokerId from = queue[next];
      for (auto& [to, partitions] : edges_[from]) {
        while (!partitions.empty() && partitions.back()->front() != from) partitions.pop_back();  // shifted earlier
        if (partitions.empty() || !reached_by.emplace(to, partitions.back()).second) continue;
        queue.push_back(to);
        if (counts_[to] < counts_[best]) best = to;
      }
    }
    if (!worthwhile(counts_[best])) return false;

    --counts_[source];
    ++counts_[best];
    for (BrokerId to = best; to != source;) {
      Replicas* replicas = reached_by[to];
      const BrokerId from = replicas->front();
      std::iter_swap(replicas->begin(), std::ranges::find(*replicas, to));
      add(replicas);
      to = from;
    }
    return true;
  }

  std::map<BrokerId, int64_t> counts_;
  std::map<BrokerId, std::map<BrokerId, std::vector<Replicas*>>> edges_;
};

}  // namespace

void balance_preferred_leaders(std::map<BrokerId, int64_t> counts, const std::vector<Replicas*>& reorderable) {
  LeaderGraph graph(std::move(counts));
  for (Replicas* replicas : reorderable) graph.add(replicas);
  graph.balance();
}

PreferredElectionPlan plan_preferred_elections(const ClusterSnapshot& snapshot,
                                               const std::set<TopicPartition>& selected) {
  PreferredElectionPlan plan;
  for (const PartitionSnapshot& p : snapshot.partitions) {
    if (!selected.empty() && !selected.contains(p.partition)) continue;
    const Leadership leadership = leadership_of({.leader = p.leader, .replicas = p.replicas, .isr = p.isr});
    if (leadership == Leadership::kAwaitsElection) plan.changes[p.partition] = {p.leader, p.replicas.front()};
    if (leadership == Leadership::kNotElectable) ++plan.out_of_sync;
  }
  return plan;
}

}  // namespace kz::admin
