// Starts the web console for the cluster of `kz dev`.
#pragma once
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "cmd/server/dev_server.h"
#include "cmd/ui/console.h"

namespace kz::cmd {

// Without `port`, it uses 8080, or a free port if that is taken. It listens on the cluster's address only if there are
// users, and otherwise on loopback. `dev` must outlive the console. The error is one line for the user.
std::expected<std::unique_ptr<ui::Console>, std::string> start_dev_console(server::DevServer& dev,
                                                                           const server::DevOptions& options,
                                                                           std::optional<uint16_t> port);

}  // namespace kz::cmd
