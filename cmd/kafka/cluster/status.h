// `kz status` shows the health of a cluster and suggests fixes.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kStatusCommand;

}  // namespace kz::cmd
