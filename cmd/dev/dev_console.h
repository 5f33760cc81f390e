// Starts the web console and the HTTP API for the cluster of `kz dev`. `api` must outlive them.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "cmd/dev/dev_api.h"
#include "cmd/ui/console.h"
#include "core/base/failure.h"

namespace kz::cmd {

// Without `port`, it uses 8080, or a free port if that is taken. It listens on the cluster's address only if there are
// users, and otherwise on loopback.
Fallible<std::unique_ptr<ui::Console>> start_dev_console(dev::DevCluster& cluster, dev::DevApi& api,
                                                         std::optional<uint16_t> port);

// Returns the lines of the banner that say how to open the console.
std::string dev_console_lines(const ui::Console& console);

enum class DevApiAccess : uint8_t { kOwner, kEveryone };

// Serves only /api/dev, without a login. On an address other than loopback, it serves everyone.
Fallible<std::unique_ptr<ui::Console>> start_dev_api(const dev::DevOptions& options, dev::DevApi& api,
                                                     const HostPort& address, DevApiAccess access);
// The token that stands for the owner; see printable_owner_token().
std::string dev_api_token();

}  // namespace kz::cmd
