// kz dev runs a ZooKeeper server and one or more brokers in a single process, for local development.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {
extern const Command kDevCommand;
}  // namespace kz::cmd
