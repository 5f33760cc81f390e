// Derives problems and warnings from a ClusterStatus, each with a suggested fix. All functions are pure.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/admin/health.h"
#include "core/findings/finding.h"

namespace kz::admin {

// A disk that is nearly full gets a warning, because the server still works. A full one is a problem. The usage is
// rounded up, so a disk counts as full once less than 1% of it is free.
inline constexpr int kDiskNearlyFullPercent = 90;
inline constexpr int kDiskFullPercent = 100;

// Returns the current failures. Causes, such as a broker that is down, come before their consequences.
Findings find_problems(const ClusterStatus& status);
// Returns the conditions that need attention although the cluster works.
Findings find_warnings(const ClusterStatus& status);
// Like find_warnings(), followed by one warning for each skipped check.
Findings find_warnings_and_skipped_checks(const ClusterStatus& status);

// Reports partitions without a leader, grouped by what brings them back. `kz deploy` gives the same advice.
Findings diagnose_offline_partitions(const std::vector<OfflinePartition>& partitions);
// Three more of the checks in find_problems(). Each returns nullopt if it finds no problem.
// Reports servers of one connect string that do not form one ensemble.
std::optional<Finding> diagnose_unrelated_zookeepers(const std::vector<ZooKeeperHealth>& servers);
std::optional<Finding> diagnose_permissions(const MissingPermissions& missing);
// Reports offline partitions of __consumer_offsets. No broker lists the groups that they store.
std::optional<Finding> diagnose_coordinators(const ClusterStatus& status);

// Whether zookeeper_has_cluster() can get an answer from these servers that holds for all of them.
bool can_identify_ensemble(const std::vector<ZooKeeperHealth>& servers);
// The finding if that answer is no.
Finding foreign_zookeeper_finding(const std::string& connect, const std::string& cluster_id);

// The number of partitions that a broker leads and hosts.
struct BrokerLoad {
  size_t leaders = 0;
  size_t replicas = 0;
};
// Brokers without replicas are omitted.
std::map<BrokerId, BrokerLoad> broker_loads(const ClusterStatus& status);

// {"cluster_id", "healthy", "topics", "partitions", "brokers", "zookeeper", "log_dirs", "offline_replicas", "groups",
// "problems", "warnings", "reassigning_partitions"}
boost::json::object status_json(const ClusterStatus& status, const CompleteCommand& complete = {});

}  // namespace kz::admin
