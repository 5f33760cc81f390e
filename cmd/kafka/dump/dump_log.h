// kz dump-log: what is in the files of a partition's directory. Source of behaviour: DumpLogSegments.scala @ 3.4.0.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kDumpLogCommand;

}  // namespace kz::cmd
