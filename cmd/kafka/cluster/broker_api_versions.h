// kz broker-api-versions: prints the APIs and versions that each broker supports.
// Source: BrokerApiVersionsCommand.scala, NodeApiVersions.java @ 3.9.1.
#pragma once
#include <expected>

#include "cmd/cli/command.h"
#include "cmd/tool/tool.h"
#include "core/admin/brokers.h"
#include "core/kafka/releases.h"

namespace kz::cmd {

extern const Command kBrokerApiVersionsCommand;

// The Steps of this tool and of `kafka-cluster.sh api-versions` (Kafka 4.4). `release` selects the Apache client whose
// output is reproduced; it determines the API names, the usable versions and the format of a node.
std::expected<int, ToolError> show_api_versions(Tool& tool, kafka::Release release);

}  // namespace kz::cmd
