// A snapshot of the brokers and partitions of a cluster. It is the input of the pure functions in this folder.
// Brokers from Kafka 2.7 on are supported.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/admin/client.h"
#include "core/admin/partitions/reassignment_plan.h"
#include "core/base/topic_partition.h"

namespace kz::admin {

// The timeout of a query to a single broker that may be dead but still registered.
inline constexpr int32_t kBrokerProbeTimeoutMs = 3000;

bool has_broker(const Replicas& replicas, BrokerId broker);
// Returns the brokers of `replicas` that are not in `excluded`, in their order.
Replicas without_brokers(Replicas replicas, const Replicas& excluded);
// Returns "broker 1" or "brokers 1, 2".
std::string brokers_text(const Replicas& brokers);

struct PartitionSnapshot {
  TopicPartition partition{};
  BrokerId leader = -1;  // -1 if there is none
  Replicas replicas{};   // during a reassignment, includes both `adding` and `removing`
  Replicas isr{};
  Replicas offline{};  // the replicas in offline log directories; may also list those on brokers that are down
  Replicas adding{};
  Replicas removing{};
  bool reassigning = false;
  int32_t min_isr = 1;     // min.insync.replicas; see add_min_isr()
  int64_t size_bytes = 0;  // of the largest replica; see add_sizes()

  // The replicas before and after a reassignment in progress. Without one, both are `replicas`.
  Replicas origin() const { return without_brokers(replicas, adding); }
  Replicas target() const { return without_brokers(replicas, removing); }
};

struct BrokerSnapshot {
  std::optional<std::string> rack{};
  // The sums over the volumes of the online log directories; see add_sizes(). Brokers before Kafka 3.3 report none.
  int64_t disk_total_bytes = 0;
  int64_t disk_used_bytes = 0;
};

struct ClusterSnapshot {
  std::map<BrokerId, BrokerSnapshot> brokers{};  // only the registered brokers
  std::vector<PartitionSnapshot> partitions{};   // sorted; includes internal topics

  // Returns null if there is no such partition.
  const PartitionSnapshot* find(const TopicPartition& tp) const;
  // Whether the broker is registered and the log directory of its replica is online.
  bool is_online(const PartitionSnapshot& partition, BrokerId broker) const;
  std::vector<BrokerId> broker_ids() const;
};

struct SnapshotOptions {
  Route route = Route::controller();              // the broker whose metadata is read
  std::optional<std::set<std::string>> topics{};  // nullopt: all. Topics that do not exist are omitted.
  bool reassignments = true;                      // also query the controller for the reassignments in progress
};
Task<AdminResult<ClusterSnapshot>> fetch_snapshot(Client& client, SnapshotOptions options);

// Fills in min_isr for the topics that have a replica on `broker`.
Task<AdminResult<ClusterSnapshot>> add_min_isr(Client& client, ClusterSnapshot snapshot, BrokerId broker);

// Fills in the sizes of partitions and disks, as these registered brokers report them. The snapshot must cover all
// topics. Fails with kAuthorization if one of the brokers hosts a topic that the user may not describe, because the
// snapshot silently lacks such topics.
Task<AdminResult<ClusterSnapshot>> add_sizes(Client& client, ClusterSnapshot snapshot, std::vector<BrokerId> brokers);

// Returns the sizes of these replicas. Omits those that do not exist yet or whose broker does not respond within
// kBrokerProbeTimeoutMs.
Task<ReplicaSizes> fetch_replica_sizes(Client& client, std::vector<PartitionReplica> replicas);
// Returns how much smaller the replica on `follower` is than the one on `leader`. A missing replica counts as empty.
int64_t bytes_behind(const ReplicaSizes& sizes, const TopicPartition& tp, BrokerId leader, BrokerId follower);

}  // namespace kz::admin
