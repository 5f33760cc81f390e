// kz log-dirs: prints the log directories of brokers and the size of each replica. Source: LogDirsCommand.java
// @ 3.9.1.
#pragma once
#include <set>
#include <string>

#include "cmd/cli/command.h"
#include "cmd/terminal/output.h"
#include "core/admin/log_dirs.h"

namespace kz::cmd {

extern const Command kLogDirsCommand;

// Prints the single line of JSON that Apache's tool prints. An empty `topics` selects all topics.
// REQUIRES: no entry of `brokers` is an error.
void print_log_dirs_json(Output& out, const admin::BrokerLogDirs& brokers, const std::set<std::string>& topics);

}  // namespace kz::cmd
