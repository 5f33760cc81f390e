// Starts the agent on a remote host with a single ssh connection.
#pragma once
#include <memory>
#include <string>
#include <string_view>

#include "cmd/deploy/model/spec.h"
#include "cmd/deploy/transport/peer_process.h"

namespace kz::deploy {

// Logs in, copies the agent to the login's cache unless it is there, and executes it. Blocks. Thread-safe. If ssh has
// to ask the operator something, it does so for one host at a time.
Fallible<std::unique_ptr<PeerProcess>> start_remote_agent(const ClusterSpec& cluster, const HostSpec& host);

// Returns the last few lines of a peer's error output, without login banners and the output of shell profiles.
std::string last_error_lines(std::string_view error_output);

}  // namespace kz::deploy
