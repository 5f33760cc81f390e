// kz transactions: lists and describes transactions and producers, and aborts hanging transactions.
// Source: TransactionsCommand.java @ 3.4.0; KIP-664.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kTransactionsCommand;

}  // namespace kz::cmd
