// Adapts the replication of __consumer_offsets and __transaction_state to the size of the cluster. Container images use
// it, because a container cannot know how many brokers there will be.
#pragma once
#include <cstdint>
#include <string_view>

#include "core/config/dynamic_config.h"

namespace kz::config {

// If true, an internal topic is created with at most as many replicas as there are live brokers.
inline constexpr std::string_view kCapInternalReplicationKey = "kz.internal.topics.replication.cap";

// Returns `config` with the replication that applies to an internal topic created now. It is never capped below
// default.replication.factor or min.insync.replicas, because these show that more brokers are expected.
KafkaConfig cap_internal_replication(KafkaConfig config, int32_t live_brokers);
// The min.insync.replicas of a __transaction_state that has this many replicas.
int32_t capped_transaction_min_isr(const KafkaConfig& config, int32_t replicas);

}  // namespace kz::config
