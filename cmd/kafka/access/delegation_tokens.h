// kz delegation-tokens: tokens with which others act in a user's name. Source of
// behaviour: DelegationTokenCommand.scala @ 3.4.0; KIP-48.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kDelegationTokensCommand;

}  // namespace kz::cmd
