// kz zookeeper-security-migration: sets the ZooKeeper ACLs of Kafka's znodes, either to restrict them to the brokers or
// to open them to all clients. Source: ZkSecurityMigrator.scala @ 3.4.0.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kZkSecurityMigrationCommand;

}  // namespace kz::cmd
