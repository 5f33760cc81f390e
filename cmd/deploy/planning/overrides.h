// Compares the dynamic settings of a broker (KIP-226) with cluster.toml. kz deploy only reads them, because nothing
// shows who has set one, and deleting one may shorten a retention. Pure functions.
#pragma once
#include "cmd/deploy/model/facts.h"
#include "core/findings/finding.h"

namespace kz::deploy {

// Returns null unless a broker with this id is registered and responds.
const BrokerState* registered_broker(const ClusterFacts& facts, int32_t id);

// Reports each dynamic setting in `state` that overrides a key of the target, with the command that deletes it. It is a
// problem if it differs from the target, and either the target changes that key or the broker is new. One note lists
// the other dynamic settings. The host must have facts. Pass the same `out` for all brokers, so that a setting of all
// of them gets one remedy that is safe for each.
void check_overrides(const ClusterSpec& spec, const ClusterFacts& facts, const HostSpec& host, const Release& target,
                     const BrokerState& state, Findings& out);

}  // namespace kz::deploy
