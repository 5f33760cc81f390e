// kz replica-verification: continuously checks that all replicas of each partition hold the same records.
// Source: ReplicaVerificationTool.java @ 3.9.1.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kReplicaVerificationCommand;

}  // namespace kz::cmd
