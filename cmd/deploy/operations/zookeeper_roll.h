// Starts and restarts the ZooKeeper servers of a plan without losing the quorum.
#pragma once
#include <string>

#include "cmd/deploy/operations/roll.h"

namespace kz::deploy {

// When this succeeds, the changed servers serve and have caught up, unless too few servers are running for a quorum.
Fallible<void> roll_zookeeper(Roll& roll);

// Returns the first server whose restart leaves too few others for a quorum, or "" if there is none.
std::string zookeeper_outage(const ClusterSpec& spec, const ClusterFacts& facts, const Plan& plan);

}  // namespace kz::deploy
