// kz delegation-tokens: manages delegation tokens (KIP-48), which let a client authenticate as the token's owner.
// Source: DelegationTokenCommand.java @ 3.9.1.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kDelegationTokensCommand;

}  // namespace kz::cmd
