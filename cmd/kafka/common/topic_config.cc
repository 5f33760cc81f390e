#include "cmd/kafka/common/topic_config.h"

namespace kz::cmd {

Done check_topic_config(const config::ConfigMap& overrides, const config::ConfigMap& stored) {
  const auto valid = config::validate_topic_config(overrides, stored);
  if (valid) return {};
  const config::ConfigProblem& problem = valid.error();
  if (problem.kind == config::ConfigProblem::Kind::kInvalidValue) {
    return std::unexpected(ToolError("org.apache.kafka.common.config.ConfigException", problem.message));
  }
  return std::unexpected(ToolError(ToolErrc::kInvalidConfig, problem.message));
}

}  // namespace kz::cmd
