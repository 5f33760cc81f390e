// The cluster's metadata as ZooKeeper has committed it. The simulator reads it directly, so it is never stale.
// Owned by ClusterSim; single-threaded.
#pragma once
#include <optional>
#include <string_view>

#include "core/kafka/znode/payloads.h"
#include "tests/sim/ensemble/committed_history.h"

namespace kz::sim {

class ZkView {
 public:
  explicit ZkView(const CommittedHistory& order) : order_(order) {}
  // These return nullopt, or nothing, if the znode does not exist or is invalid.
  std::optional<zkdata::TopicNode> topic(std::string_view name) const;
  std::optional<zkdata::PartitionStateNode> state(const TopicPartition& tp) const;
  std::vector<BrokerId> replicas(const TopicPartition& tp) const;
  zkdata::ReplicaAssignment assignment(const TopicPartition& tp) const;
  bool being_deleted(std::string_view topic) const;
  BrokerId controller() const;              // -1 if there is none
  int32_t controller_epoch() const;         // of the last controller, or 0 if the znode is invalid
  int64_t broker_epoch(BrokerId id) const;  // -1 if the broker is not registered

 private:
  const CommittedHistory& order_;
};

}  // namespace kz::sim
