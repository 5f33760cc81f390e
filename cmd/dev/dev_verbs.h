// The client and server sides of `kz dev status`, `start N`, `stop N`, `kill N` and `stop`.
#pragma once
#include <optional>
#include <string>

#include "cmd/cli/command.h"
#include "cmd/dev/dev_control.h"
#include "cmd/server/dev_server.h"

namespace kz::cmd {

// The default data directory of `kz dev --brokers N`.
std::string default_dev_directory(int brokers);

// Client side: sends the verb and its arguments to the running instance. Returns the exit status.
int run_dev_verb(const Invocation& invocation, const Parsed& parsed);

// Server side: executes a subcommand. Returns nullopt for `stop` without a broker id, which starts a full shutdown.
std::optional<DevResponse> handle_dev_verb(server::DevServer& dev, const std::string& host,
                                           const std::vector<std::string>& words);

}  // namespace kz::cmd
