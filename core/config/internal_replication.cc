#include "core/config/internal_replication.h"

#include <algorithm>

namespace kz::config {

KafkaConfig cap_internal_replication(KafkaConfig config, int32_t live_brokers) {
  if (!config.kz_internal_topics_replication_cap) return config;
  const int32_t cap = std::max({live_brokers, config.default_replication_factor, config.min_insync_replicas});
  if (config.offsets_topic_replication_factor > cap)
    config.offsets_topic_replication_factor = static_cast<int16_t>(cap);
  if (config.transaction_state_log_replication_factor > cap) {
    config.transaction_state_log_min_isr = capped_transaction_min_isr(config, cap);
    config.transaction_state_log_replication_factor = static_cast<int16_t>(cap);
  }
  return config;
}

int32_t capped_transaction_min_isr(const KafkaConfig& config, int32_t replicas) {
  if (replicas >= config.transaction_state_log_replication_factor) return config.transaction_state_log_min_isr;
  return std::min(config.transaction_state_log_min_isr, std::max(1, replicas - 1));
}

}  // namespace kz::config
