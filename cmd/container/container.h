// `kz container`, the command of kz's container images, and the helper programs of Confluent's images.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kContainerCommand;
extern const Command kCubCommand;
extern const Command kDubCommand;
extern const Command kUbCommand;

}  // namespace kz::cmd
