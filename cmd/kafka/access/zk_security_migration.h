// kz zookeeper-security-migration: Kafka's znodes for the brokers alone, or for everybody again. Source of behaviour:
// ZkSecurityMigrator.scala @ 3.4.0.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kZkSecurityMigrationCommand;

}  // namespace kz::cmd
