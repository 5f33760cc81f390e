// Checks a spec and the facts of its hosts before anything is changed. Pure functions.
#pragma once
#include <vector>

#include "cmd/deploy/model/facts.h"
#include "core/findings/finding.h"

namespace kz::deploy {

// Merges the findings that differ only in `where`, and sorts the problems first.
Findings merge_findings(Findings findings);

// The checks that need no host: duplicate ids and ports, the number of voters, replication factors, racks, settings.
Findings check_spec(const ClusterSpec& spec);

// Returns the connections that the cluster needs, between each pair of hosts.
std::vector<ConnectionFacts> required_connections(const ClusterSpec& spec);

// The checks of addresses, firewalls, ports, directories, stored ids, clocks and limits.
Findings check_hosts(const ClusterSpec& spec, const ClusterFacts& facts);

// The part of check_hosts() that guards each start of ZooKeeper. Voters without data can elect one of themselves if
// they are a quorum, and would then serve an empty tree. An unreachable voter may have no data either.
Findings check_empty_quorum(const ClusterSpec& spec, const ClusterFacts& facts);

}  // namespace kz::deploy
