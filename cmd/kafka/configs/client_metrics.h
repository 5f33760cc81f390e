// kz client-metrics: which metrics the brokers collect from clients (KIP-714). Source of behaviour:
// ClientMetricsCommand.java @ 4.4.0.
#pragma once
#include <string>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/kafka/common/tool.h"

namespace kz::cmd {

extern const Command kClientMetricsCommand;

// The names that have a configuration of this type (ConfigResource.Type), sorted.
std::expected<std::vector<std::string>, ToolError> list_config_resources(AdminSession& session, int8_t type);

}  // namespace kz::cmd
