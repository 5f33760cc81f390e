// kz replica-verification: continuously checks that all replicas of each partition hold the same records.
// Source: ReplicaVerificationTool.scala @ 3.4.0.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kReplicaVerificationCommand;

}  // namespace kz::cmd
