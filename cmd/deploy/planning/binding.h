// Decides whether a server binds only its host's address or all interfaces. Pure functions.
#pragma once
#include "cmd/deploy/model/facts.h"
#include "core/findings/finding.h"

namespace kz::deploy {

// Applies the default of HostSpec::all_interfaces. An installed server keeps its binding. A new one binds the address
// if the host has it, unless it joins servers that could do so and do not. The host must be in `facts`.
bool binds_all_interfaces(const ClusterSpec& spec, const HostSpec& host, Role role, const ClusterFacts& facts);

// For a server that is about to start with `target`: notes that it begins to bind all interfaces without being asked
// to, or reports that it cannot bind the address.
void check_binding(const HostSpec& host, const Release& target, const ClusterFacts& facts, Findings& out);

}  // namespace kz::deploy
