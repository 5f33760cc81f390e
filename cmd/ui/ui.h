// kz ui serves the web console.
#pragma once

#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kUiCommand;

}  // namespace kz::cmd
