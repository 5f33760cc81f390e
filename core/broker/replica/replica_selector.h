// Selects the preferred read replica for a consumer (KIP-392).
// Source: ReplicaManager.findPreferredReadReplica, RackAwareReplicaSelector.java @ 3.4.0.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/broker/metadata_image.h"
#include "core/broker/replica/isr.h"

namespace kz::broker {

// Returns the most caught-up follower of `in_sync` that is in `rack`, has `listener`, and whose log contains `offset`.
// Returns nullopt if the leader should serve the fetch.
std::optional<BrokerId> select_read_replica(const MetadataImage& image, BrokerId leader,
                                            const std::vector<FollowerPosition>& in_sync, Offset offset,
                                            const std::string& rack, std::string_view listener);

}  // namespace kz::broker
