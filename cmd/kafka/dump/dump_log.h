// kz dump-log: prints the log segments, indexes and producer snapshots of a partition.
// Source: DumpLogSegments.scala @ 3.9.1.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kDumpLogCommand;

}  // namespace kz::cmd
