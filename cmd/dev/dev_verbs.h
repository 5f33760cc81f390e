// `kz dev status`, `start N`, `stop N`, `kill N` and `stop`: what is said to a `kz dev` that runs, and what that does.
#pragma once
#include <optional>
#include <string>

#include "cmd/cli/command.h"
#include "cmd/dev/dev_control.h"
#include "cmd/server/dev_server.h"

namespace kz::cmd {

// Where `kz dev --brokers N` keeps its data unless told otherwise.
std::string default_dev_directory(int brokers);

// Runs the verb in parsed.words(); the exit status.
int run_dev_verb(const Command& command, const Parsed& parsed);

// The answer of the running server; nothing after `stop` alone, which ends all.
std::optional<DevAnswer> obey_dev_verb(server::DevServer& dev, const std::string& host,
                                       const std::vector<std::string>& words);

}  // namespace kz::cmd
