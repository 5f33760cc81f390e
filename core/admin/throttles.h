// The settings that throttle replication (KIP-73), and a search for those that a reassignment has left behind.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "core/admin/client.h"

namespace kz::admin {

// Broker configs, in bytes per second.
inline constexpr const char* kLeaderThrottledRate = "leader.replication.throttled.rate";
inline constexpr const char* kFollowerThrottledRate = "follower.replication.throttled.rate";
inline constexpr const char* kLogDirThrottledRate = "replica.alter.log.dirs.io.max.bytes.per.second";
// Topic configs: lists of PARTITION:BROKER, such as "0:1,1:2".
inline constexpr const char* kLeaderThrottledReplicas = "leader.replication.throttled.replicas";
inline constexpr const char* kFollowerThrottledReplicas = "follower.replication.throttled.replicas";

// How a rebalance shows others that it has not finished. partitions/throttle_backup.h describes the record.
inline constexpr const char* kRebalanceRunClientId = "kz-rebalance.run";

struct LeftThrottles {
  std::set<BrokerId> brokers{};    // have a rate of their own
  std::set<std::string> topics{};  // list throttled replicas
};
// Call it only while no reassignment is in progress. The result is empty if no broker has a rate of its own, or if a
// topic throttles "*": no tool writes that, so the rates are meant to stay.
Task<AdminResult<LeftThrottles>> find_left_throttles(Client& client, std::set<BrokerId> brokers,
                                                     std::vector<std::string> topics);

}  // namespace kz::admin
