// Client-side validation of topic configurations, for kz topics and kz configs.
#pragma once
#include <span>
#include <string>
#include <vector>

#include "cmd/kafka_client/tool_error.h"
#include "cmd/terminal/output.h"
#include "core/config/config_table.h"

namespace kz::cmd {

// Runs config::validate_topic_config() and returns the exception that LogConfig.validate() @ 3.4.0 would throw:
// ConfigException for an invalid value, InvalidConfigurationException for an unknown key or conflicting keys.
Done check_topic_config(const config::ConfigMap& overrides, const config::ConfigMap& stored = {});

// Prints the warning of Apache's tools if message.format.version is set.
void warn_of_message_format(Output& out, const config::ConfigMap& configs);

// Returns "did you mean KEY?" for the first of `keys` that is not in `known` but is close to one of them, or "".
std::string misspelled_key_hint(const std::vector<std::string>& keys, std::span<const config::ConfigKey> known);

}  // namespace kz::cmd
