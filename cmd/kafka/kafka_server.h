// kafka-server-start and kafka-server-stop, and the configuration loading that `kz doctor` shares with them.
#pragma once
#include <expected>
#include <string>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/server/kafka/broker.h"

namespace kz::cmd {

struct BrokerSetup {
  server::BrokerOptions options;  // without callbacks
  config::LoadedConfig loaded;
};
// Reads and validates everything that a broker needs to start: the file ("" = none), the environment, --override, and
// the JAAS and TLS files for ZooKeeper. Creates no files. The error lists every problem found.
std::expected<BrokerSetup, std::vector<config::ConfigProblem>> read_broker_setup(const std::string& file,
                                                                                 const config::ConfigMap& overrides);

extern const Command kKafkaServerStartCommand;
extern const Command kKafkaServerStopCommand;
}  // namespace kz::cmd
