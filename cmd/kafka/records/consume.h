// `kz consume`: prints the records of a topic.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kConsumeCommand;

}  // namespace kz::cmd
