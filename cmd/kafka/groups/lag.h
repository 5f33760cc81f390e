// `kz lag` shows the lag of consumer groups.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kLagCommand;

}  // namespace kz::cmd
