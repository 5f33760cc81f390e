#include "cmd/kafka/common/topic_config.h"

namespace kz::cmd {

Done check_topic_config(const broker::ConfigMap& overrides, const broker::ConfigMap& stored) {
  const auto valid = broker::validate_topic_config(overrides, stored);
  if (valid) return {};
  bool unknown_key = false;
  bool invalid_value = false;
  for (const auto& entry : overrides) {
    if (broker::validate_topic_config(broker::ConfigMap{entry}, stored)) continue;
    (broker::find_topic_key(entry.first) == nullptr ? unknown_key : invalid_value) = true;
  }
  // Unknown keys are reported before invalid values.
  if (invalid_value && !unknown_key) {
    return std::unexpected(ToolError("org.apache.kafka.common.config.ConfigException", valid.error()));
  }
  return std::unexpected(ToolError(ToolErrc::kInvalidConfig, valid.error()));
}

}  // namespace kz::cmd
