// `kz groups` lists groups of all types. Source: GroupsCommand.java @ 4.4.0.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kGroupsCommand;

}  // namespace kz::cmd
