// kz zk-cli (zkCli.sh) runs a single command, commands from a pipe, or an interactive shell.
// Source: ZooKeeperMain.java, cli/*.java @ release-3.8.0.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kZkCliCommand;
extern const Command kZooKeeperShellCommand;  // Kafka's zookeeper-shell.sh

}  // namespace kz::cmd
