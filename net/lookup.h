// Asynchronous DNS lookups. getaddrinfo can block for half a minute and cannot be interrupted, so it runs on a small
// pool of threads instead of a reactor. Concurrent lookups of the same name share one query.
//
// The process keeps the last addresses of each prefetched or pinned name, so that servers still reach each other while
// DNS is down or slow. A response that the name does not exist discards them, because they may soon belong to another
// host, unless the name is pinned. Other names keep only a late response, for one connection.
// The functions are thread-safe.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/executor.h"
#include "core/base/result.h"
#include "net/socket.h"

namespace kz::net {

inline constexpr size_t kLookupThreadsMax = 8;
inline constexpr size_t kLookupsMax = 1024;  // names with a pending lookup
inline constexpr size_t kKnownNamesMax = 4096;
// How long a connection waits for a query before it uses the last addresses. It is well below the time that a
// ZooKeeper client has for one server.
inline constexpr Duration kLookupWait = ms(200);

using OnLookup = std::function<void(const Result<std::vector<Address>>&)>;

// Calls `done` once, on a lookup thread, with the result of a query. If too many lookups are pending or no thread can
// be started, calls it immediately with kResolve.
void look_up(const std::string& host, uint16_t port, OnLookup done);

// Returns the last addresses of `host`, or else the error of its last lookup, or nullopt if none has ended. An IP
// address is returned as it is. Does not block.
std::optional<Result<std::vector<Address>>> last_lookup(const std::string& host, uint16_t port);
bool has_address(const std::string& host);

// Looks up `host` in the background, for a connection that may be needed when DNS is down.
void prefetch_address(const std::string& host);

// Discards the last addresses of `host`, unless it is pinned. The next connection then waits for its query.
void forget_address(const std::string& host);

// Keeps the last addresses of `host` even if DNS says that the name does not exist. Kubernetes says so for the servers
// of an ensemble that has no quorum. Source: MultipleAddresses.recreateSocketAddress @ 3.9.4.
void pin_address(const std::string& host);

// Returns the addresses of a name on which this process listens, and pins it. Blocks unless has_address(host).
Result<std::vector<Address>> resolve_own_name(const std::string& host, uint16_t port);

// AddressLookup finds the addresses for one connection. It sends a query, and falls back to the last addresses if the
// query fails or has taken kLookupWait. A late response is kept for the next connection, also after cancel().
// Use it only on its executor, which outlives it.
class AddressLookup {
 public:
  using Done = std::move_only_function<void(Result<std::vector<Address>>)>;
  explicit AddressLookup(Executor& executor) : executor_(executor) {}
  ~AddressLookup() { cancel(); }
  AddressLookup(const AddressLookup&) = delete;
  AddressLookup& operator=(const AddressLookup&) = delete;

  // Cancels the previous lookup, and calls `done` in a later event. `done` may destroy this object.
  void start(const std::string& host, uint16_t port, Done done);
  void cancel();

 private:
  void finish(Result<std::vector<Address>> found);

  struct Shared;
  Executor& executor_;
  std::shared_ptr<Shared> shared_;  // null if there is no lookup
  Done done_;
  TimerId timer_ = 0;
};

// Replaces the resolver in tests. nullptr restores the system resolver.
void set_resolver(Result<std::vector<Address>> (*resolver)(const std::string& host, uint16_t port));
size_t lookup_threads();

}  // namespace kz::net
