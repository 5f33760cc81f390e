// The broker's readiness check, for load balancer probes and rolling restarts.
#pragma once
#include <string>
#include <vector>

#include "core/broker/broker.h"
#include "core/broker/cluster_member.h"

namespace kz::broker {

// Returns one line for each reason why the broker is not ready, or an empty list. Callable from any thread after the
// broker has joined the cluster.
std::vector<std::string> readiness_problems(const Broker& broker, const ClusterMember& member);

// Returns a line if the broker is missing from the ISR of a partition that has a live leader, or an empty list. This is
// the rule of admin::evaluate_recovery(), applied to the broker's own metadata. Callable from any thread.
std::vector<std::string> catch_up_problems(const Broker& broker);

}  // namespace kz::broker
