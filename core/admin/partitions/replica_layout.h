// ReplicaLayout: the assignment that the rebalance planner works on, with the load of each broker. It decides which
// broker gains or loses a replica. Pure and deterministic.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/admin/partitions/balance_range.h"
#include "core/admin/partitions/cluster_snapshot.h"

namespace kz::admin {

// Partitions below this size are balanced by their number, and all others by their bytes.
inline constexpr int64_t kSmallPartitionBytes = int64_t{1} << 20;

class ReplicaLayout {
 public:
  // Adds a broker that may receive replicas. `rack` is any number that identifies its rack. `room_bytes` is how much
  // may be copied to it. Add all brokers before the first partition.
  void add_broker(BrokerId id, int rack, int64_t room_bytes);
  // Adds a partition and returns its index. Indexes count from 0, and balancing prefers to move lower ones. `state`
  // must outlive the layout. The replicas of a movable partition must all be on brokers of the layout.
  size_t add_partition(const PartitionSnapshot& state, Replicas replicas, bool movable);

  // Adds a replica, in a new rack if there is one. Returns false if the brokers that qualify have no room.
  bool add_replica(size_t partition);
  // Removes a replica from the rack that has the most.
  void remove_replica(size_t partition);
  // Moves replicas until the partition spans as many racks as it can.
  void spread_over_racks(size_t partition);
  // Balances the bytes, and then the numbers of replicas. No partition ends up in fewer racks.
  void balance();

  const Replicas& replicas(size_t partition) const { return partitions_[partition].replicas; }
  // Whether the broker was passed over for lack of room.
  bool is_disk_limited(BrokerId id) const { return brokers_.contains(id) && brokers_.at(id).disk_limited; }

 private:
  enum Measure : uint8_t { kBytes, kCount };
  struct Broker {
    int rack = 0;
    int64_t room_bytes = 0;
    bool disk_limited = false;
    int64_t load[2] = {0, 0};       // by Measure; kBytes omits small partitions, and kCount includes large ones
    std::set<size_t> movable[2]{};  // the partitions that may move to balance each Measure
  };
  struct Partition {
    const PartitionSnapshot* state;
    Replicas replicas;
    bool movable;

    Measure measure() const { return state->size_bytes < kSmallPartitionBytes ? kCount : kBytes; }
    int64_t weight() const { return measure() == kBytes ? state->size_bytes : 1; }
    int64_t bytes_to_copy(BrokerId to) const;
  };

  void account(size_t partition, BrokerId id, int64_t sign);
  void replace(size_t partition, BrokerId from, BrokerId to);
  int replicas_in_rack(const Partition& p, int rack) const;
  bool has_room(const Partition& p, BrokerId to);
  bool may_move(const Partition& p, BrokerId from, BrokerId to);
  std::optional<BrokerId> choose_destination(const Partition& p, bool new_rack_only);
  BrokerId choose_removal(const Partition& p) const;
  void balance(Measure measure);
  bool shift_load(Measure measure, const BalanceRange& range, BrokerId from, BrokerId to);

  std::map<BrokerId, Broker> brokers_;
  std::vector<Partition> partitions_;
  bool free_moves_only_ = false;  // while set, no move may add to the bytes that the plan copies
};

}  // namespace kz::admin
