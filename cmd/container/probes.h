// Blocking checks of servers, for the health check and for cub and dub. An error says why the check failed.
#pragma once
#include <chrono>
#include <functional>
#include <string>

#include "core/base/failure.h"
#include "core/text/host_port.h"

namespace kz::cmd::container {

// Each of these gives up after two seconds.
Fallible<void> probe_port(const HostPort& address);
// Returns the body of a response with status 200.
Fallible<std::string> probe_url(const std::string& url);

// Calls `probe` until it succeeds or the time is up, and at least once. Returns its last result.
Fallible<void> retry_for(std::chrono::milliseconds limit, const std::function<Fallible<void>()>& probe);

}  // namespace kz::cmd::container
