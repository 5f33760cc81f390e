// Single values of configurations, set and taken back by IncrementalAlterConfigs (KIP-339).
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cmd/kafka/common/client_session.h"
#include "cmd/kafka/common/tool.h"

namespace kz::cmd {

// No value: the default holds again.
using ConfigValues = std::vector<std::pair<std::string, std::optional<std::string>>>;

// With validate_only the brokers say whether it could be done, and change nothing.

// One request for all topics.
Done change_topic_configs(AdminSession& session, const std::map<std::string, ConfigValues>& topics,
                          bool validate_only = false);
// Of any other resource that is not a broker's own: client metrics, groups. type: ConfigResource.Type.
Done change_configs(AdminSession& session, int8_t type, const std::string& name, const ConfigValues& values,
                    bool validate_only = false);
// Each broker is asked for its own. Those that are not there keep theirs, which is an error in the end.
Done change_broker_configs(AdminSession& session, const std::map<BrokerId, ConfigValues>& brokers);
// Levels by logger (KIP-412).
Done change_log_levels(AdminSession& session, BrokerId broker, const ConfigValues& levels, bool validate_only = false);

}  // namespace kz::cmd
