// Loads a broker's configuration from its file, the environment and the command line, and validates it.
#pragma once
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/server/kafka/broker.h"
#include "core/base/failure.h"
#include "core/config/kraft_config.h"

namespace kz::cmd {

struct BrokerSetup {
  server::BrokerOptions options;  // without callbacks
  config::LoadedConfig loaded;
  std::optional<config::KraftNode> kraft;  // if process.roles is set; options.properties is then its translation
  std::vector<std::string> environment;    // the variables that were applied over the file, as NAME=value
  std::vector<std::string> overridden;     // warnings of the lines of the file that later lines override
};
// Whether a KAFKA_* variable may contradict the file.
enum class VariableRule : uint8_t { kOverride, kMustAgree };
// Apache's scripts ignore these variables, except in an image. So under their names, one may be a mere leftover.
VariableRule variable_rule(const Invocation& invocation);

// Configuration from variables such as KAFKA_LISTENERS, following the convention of Kafka's container images.
config::ConfigMap container_variables();
// Merges the file ("" = none), the environment and --override, in increasing order of precedence.
Fallible<config::ServerProperties> read_server_properties(const std::string& file, const config::ConfigMap& overrides,
                                                          VariableRule rule);
// Reads and validates everything that a broker needs to start: the file ("" = none), the environment, --override, and
// the JAAS and TLS files for ZooKeeper. Creates no files. The error lists every problem found.
std::expected<BrokerSetup, std::vector<config::ConfigProblem>> read_broker_setup(
    const std::string& file, const config::ConfigMap& overrides, VariableRule rule = VariableRule::kOverride);

}  // namespace kz::cmd
