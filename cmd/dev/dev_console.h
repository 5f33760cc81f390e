// Starts the web console for the cluster of `kz dev`.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "cmd/server/dev_server.h"
#include "cmd/ui/console.h"
#include "core/base/failure.h"

namespace kz::cmd {

// Without `port`, it uses 8080, or a free port if that is taken. It listens on the cluster's address only if there are
// users, and otherwise on loopback. `dev` must outlive the console.
Fallible<std::unique_ptr<ui::Console>> start_dev_console(server::DevServer& dev, const server::DevOptions& options,
                                                         std::optional<uint16_t> port);

}  // namespace kz::cmd
