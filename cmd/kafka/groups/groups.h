// kz groups: groups of every kind. Source of behaviour: GroupsCommand.java @ 4.4.0.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kGroupsCommand;

}  // namespace kz::cmd
