// kafka-storage: formats and describes the directories of a node with KRaft configuration.
// Source: StorageTool.scala, Formatter.java @ 4.4.0.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kStorageCommand;

}  // namespace kz::cmd
