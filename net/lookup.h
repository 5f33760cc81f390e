// Asynchronous DNS lookups. getaddrinfo can block for half a minute and cannot be interrupted, so it runs on a small
// pool of threads instead of a reactor. Concurrent lookups of the same name share one query. Thread-safe.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "net/socket.h"

namespace kz::net {

inline constexpr size_t kLookupThreadsMax = 8;
inline constexpr size_t kLookupsMax = 1024;  // names with a pending lookup

using OnLookup = std::function<void(const Result<std::vector<Address>>&)>;

// Calls `done` once, on a lookup thread. If too many lookups are pending or no thread can be started, calls it
// immediately with kResolve.
void look_up(const std::string& host, uint16_t port, OnLookup done);

// Replaces the resolver in tests. nullptr restores the system resolver.
void set_resolver(Result<std::vector<Address>> (*resolver)(const std::string& host, uint16_t port));
size_t lookup_threads();

}  // namespace kz::net
