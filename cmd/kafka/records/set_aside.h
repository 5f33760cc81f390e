// `kz set-aside` shows and replays the records that a broker removed from a log but kept (storage/kafka/set_aside.h).
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kSetAsideCommand;

}  // namespace kz::cmd
