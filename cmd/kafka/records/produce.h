// `kz produce`: writes lines, files or JSON records to a topic.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kProduceCommand;

}  // namespace kz::cmd
