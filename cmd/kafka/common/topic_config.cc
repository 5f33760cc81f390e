#include "cmd/kafka/common/topic_config.h"

#include <algorithm>

#include "cmd/cli/command_line.h"
#include "cmd/kafka_client/error_hints.h"

namespace kz::cmd {

Done check_topic_config(const config::ConfigMap& overrides, const config::ConfigMap& stored) {
  const auto valid = config::validate_topic_config(overrides, stored);
  if (valid) return {};
  const config::ConfigProblem& problem = valid.error();
  ToolError error = invalid_configuration(problem.message);
  if (problem.kind == config::ConfigProblem::Kind::kInvalidValue) {
    error.exception = "org.apache.kafka.common.config.ConfigException";
  }
  return std::unexpected(std::move(error));
}

void warn_of_message_format(Output& out, const config::ConfigMap& configs) {
  if (auto it = configs.find("message.format.version"); it != configs.end()) {
    out.line("WARNING: The configuration message.format.version=" + it->second +
             " is specified. This configuration will be ignored if the version is newer than the "
             "inter.broker.protocol.version specified in the broker or if the inter.broker.protocol.version is 3.0 or "
             "newer. This configuration is deprecated and it will be removed in Apache Kafka 4.0.");
  }
}

std::string misspelled_key_hint(const std::vector<std::string>& keys, std::span<const config::ConfigKey> known) {
  std::vector<std::string> names;
  for (const config::ConfigKey& key : known) names.emplace_back(key.name);
  for (const std::string& key : keys) {
    // Only the broker's keys start with log. and have other units of time.
    std::string topic_key = key.substr(key.starts_with("log.") ? 4 : 0);
    if (key.ends_with(".hours") || key.ends_with(".minutes"))
      topic_key = topic_key.substr(0, topic_key.rfind('.')) + ".ms";
    if (topic_key != key && std::ranges::count(names, topic_key) > 0)
      return "did you mean " + topic_key + "? " + mistake_hint(kafka::ErrorCode::kInvalidConfig);
    if (const std::string near = nearest(key, names); !near.empty() && near != key) return "did you mean " + near + "?";
  }
  return {};
}

}  // namespace kz::cmd
