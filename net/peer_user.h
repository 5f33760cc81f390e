// Finds the user at the other end of a TCP connection within this machine. Linux only.
#pragma once
#include <sys/types.h>

#include <optional>

namespace kz::net {

// Returns the user who opened the peer's socket. nullopt if that socket is in another network namespace or on another
// machine, if the peer has closed it, or if the kernel lacks sock_diag. It does not block.
std::optional<uid_t> peer_user(int fd);

}  // namespace kz::net
