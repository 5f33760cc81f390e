// The part of check_hosts() that compares machines: their identities, names, clocks and firewalls. Pure functions.
#pragma once
#include "cmd/deploy/model/facts.h"
#include "core/findings/finding.h"

namespace kz::deploy {

void check_network(const ClusterSpec& spec, const ClusterFacts& facts, Findings& out);

}  // namespace kz::deploy
