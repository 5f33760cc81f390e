// What is wrong with a running cluster, beyond what `kz status` shows: what clients are told, and settings that do not
// fit the number of brokers.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "cmd/doctor/addresses.h"
#include "cmd/kafka/cluster/cluster_status.h"

namespace kz::cmd {

struct ClusterFacts {
  std::string asked;  // the host that was asked
  ClusterStatus status;
  std::map<BrokerId, AddressFacts> advertised;  // where the cluster sends clients, tried from here
  std::map<std::string, std::string> settings;  // of one broker
};
// The settings that the checks read.
std::vector<std::string> checked_settings();

// A warning that a replication factor exceeds the live brokers. down: brokers that have replicas and are not live.
// Pure.
Finding replication_factor_finding(const std::string& key, long factor, size_t live, const std::set<BrokerId>& down,
                                   const std::string& effect);

Findings cluster_findings(const ClusterFacts& facts);

}  // namespace kz::cmd
