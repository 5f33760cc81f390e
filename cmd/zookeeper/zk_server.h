// The commands that initialize, start and stop ZooKeeper servers.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kZkServerCommand;              // zkServer.sh
extern const Command kZkServerInitializeCommand;    // zkServer-initialize.sh
extern const Command kZooKeeperServerStartCommand;  // Kafka's zookeeper-server-start.sh
extern const Command kZooKeeperServerStopCommand;   // Kafka's zookeeper-server-stop.sh

}  // namespace kz::cmd
