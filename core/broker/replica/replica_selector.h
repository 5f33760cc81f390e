// Which replica a consumer should read from (KIP-392). Source: ReplicaManager.findPreferredReadReplica,
// RackAwareReplicaSelector.java @ 3.4.0.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/broker/metadata_image.h"
#include "core/broker/replica/isr.h"

namespace kz::broker {

// A follower in the reader's rack that has `offset` and a listener of that name, the one that is furthest; nothing when
// the leader should serve. in_sync: the followers in sync.
std::optional<BrokerId> nearest_replica(const MetadataImage& image, BrokerId leader,
                                        const std::vector<FollowerPosition>& in_sync, Offset offset,
                                        const std::string& rack, std::string_view listener);

}  // namespace kz::broker
