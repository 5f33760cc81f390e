// Checks a running cluster. In addition to the problems that `kz status` reports, it checks the advertised listeners
// and the settings that depend on the number of brokers.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cmd/checks/addresses.h"
#include "core/admin/health.h"
#include "core/admin/quotas.h"

namespace kz::cmd {

struct ClusterFacts {
  std::string bootstrap_host;  // the host of the bootstrap server
  admin::ClusterStatus status;
  std::map<BrokerId, AddressFacts> advertised;  // each broker's advertised listener, probed from this host
  std::map<std::string, std::string> settings;  // the checked_settings() of one broker
  std::vector<admin::ClientQuotas> quotas;
};
// Whether a host is "localhost" or a loopback address. Does not resolve names.
bool is_loopback(const std::string& host);
// The broker configuration keys that cluster_findings() needs.
std::vector<std::string> checked_settings();

// Returns a warning that a replication factor exceeds the number of live brokers. `down` lists the brokers that host
// replicas but are not registered. Performs no I/O.
Finding replication_factor_finding(const std::string& key, long factor, size_t live, const std::set<BrokerId>& down);

// Appends a note if the number of servers is even. Performs no I/O.
void check_ensemble_size(size_t servers, const std::string& where, Findings& out);
// Derives the findings from the collected facts. Performs no I/O.
Findings cluster_findings(const ClusterFacts& facts);

}  // namespace kz::cmd
