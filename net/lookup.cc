#include "net/lookup.h"

#include <netdb.h>
#include <netinet/in.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <deque>
#include <map>
#include <system_error>
#include <thread>
#include <tuple>
#include <utility>

#include "core/base/guarded.h"
#include "core/base/mutex.h"

namespace kz::net {
namespace {

using Name = std::pair<std::string, uint16_t>;

struct NameQuery {
  std::vector<OnLookup> callers;
  std::chrono::steady_clock::time_point began = std::chrono::steady_clock::now();
};

struct KnownName {
  bool has_addresses() const { return last && last->has_value(); }

  std::optional<Result<std::vector<Address>>> last;
  bool pinned = false;
  bool prefetched = false;
  uint64_t updated = 0;  // orders the names for eviction
};

bool is_no_such_name(const Error& error) { return error.detail == EAI_NONAME || error.detail == EAI_NODATA; }

Result<std::vector<Address>> with_port(Result<std::vector<Address>> found, uint16_t port) {
  if (!found) return found;
  for (Address& address : *found) {
    if (address.storage.ss_family == AF_INET6) {
      reinterpret_cast<sockaddr_in6&>(address.storage).sin6_port = htons(port);
    } else {
      reinterpret_cast<sockaddr_in&>(address.storage).sin_port = htons(port);
    }
  }
  return found;
}

// Never destroyed, because its threads are detached and may outlive main().
struct Lookups {
  Mutex mutex;
  std::map<Name, NameQuery> waiting KZ_GUARDED_BY(mutex);  // running and queued lookups
  std::deque<Name> queue KZ_GUARDED_BY(mutex);
  size_t threads KZ_GUARDED_BY(mutex) = 0;
  Result<std::vector<Address>> (*resolver)(const std::string&, uint16_t) KZ_GUARDED_BY(mutex) = nullptr;
  std::map<std::string, KnownName> known KZ_GUARDED_BY(mutex);
  uint64_t updates KZ_GUARDED_BY(mutex) = 0;

  KnownName& entry_of(const std::string& host) KZ_REQUIRES(mutex) {
    if (known.size() >= kKnownNamesMax && !known.contains(host)) {
      known.erase(std::ranges::min_element(known, {}, [](const auto& entry) {
        return std::tuple(entry.second.pinned, entry.second.has_addresses(), entry.second.updated);
      }));
    }
    KnownName& entry = known[host];
    entry.updated = ++updates;
    return entry;
  }

  void record(const std::string& host, const Result<std::vector<Address>>& found) KZ_REQUIRES(mutex) {
    KnownName& entry = entry_of(host);
    const bool keep = !found && entry.has_addresses() && (entry.pinned || !is_no_such_name(found.error()));
    if (!keep) entry.last = found;
  }

  void work() {
    MutexLock lock(mutex);
    while (!queue.empty()) {
      const Name name = std::move(queue.front());
      queue.pop_front();
      const auto resolve_name = resolver ? resolver : &resolve;
      lock.unlock();
      const auto found = resolve_name(name.first, name.second);
      lock.lock();
      record(name.first, found);
      const auto it = waiting.find(name);
      const std::vector<OnLookup> callers = std::move(it->second.callers);
      waiting.erase(it);
      lock.unlock();
      for (const OnLookup& done : callers) done(found);
      lock.lock();
    }
    --threads;
  }
};

Lookups& lookups() {
  static Lookups* const all = new Lookups;
  return *all;
}

// The time for which the pending query for `name` has been running, or zero.
Duration query_age(const Name& name) {
  Lookups& all = lookups();
  MutexLock lock(all.mutex);
  const auto it = all.waiting.find(name);
  return it == all.waiting.end() ? Duration{} : std::chrono::steady_clock::now() - it->second.began;
}

// A server prefetches or pins the names of its peers, and learns when they move. Nothing tells a tool or the console
// that an address now belongs to another host, so other names keep their addresses only for a connection that gave up.
void forget_unless_peer(const std::string& host) {
  Lookups& all = lookups();
  MutexLock lock(all.mutex);
  const auto it = all.known.find(host);
  if (it != all.known.end() && !it->second.pinned && !it->second.prefetched) all.known.erase(it);
}

}  // namespace

void look_up(const std::string& host, uint16_t port, OnLookup done) {
  Lookups& all = lookups();
  MutexLock lock(all.mutex);
  const Name name{host, port};
  if (const auto it = all.waiting.find(name); it != all.waiting.end() && it->second.callers.size() < kLookupsMax) {
    it->second.callers.push_back(std::move(done));
    return;
  } else if (it == all.waiting.end() && all.waiting.size() < kLookupsMax) {
    if (all.threads < kLookupThreadsMax) {
      try {
        std::thread([&all] { all.work(); }).detach();
        ++all.threads;
      } catch (const std::system_error&) {
        // An existing thread, if there is one, will handle the lookup.
      }
    }
    if (all.threads > 0) {
      all.queue.push_back(name);
      all.waiting[name].callers.push_back(std::move(done));
      return;
    }
  }
  lock.unlock();
  done(fail(Errc::kResolve, "too many name lookups"));
}

std::optional<Result<std::vector<Address>>> last_lookup(const std::string& host, uint16_t port) {
  if (auto numeric = parse_numeric(host, port); !numeric.empty()) return numeric;

  Lookups& all = lookups();
  MutexLock lock(all.mutex);
  const auto it = all.known.find(host);
  if (it == all.known.end() || !it->second.last) return std::nullopt;
  return with_port(*it->second.last, port);
}

bool has_address(const std::string& host) {
  const auto last = last_lookup(host, 0);
  return last && last->has_value();
}

void prefetch_address(const std::string& host) {
  if (host.empty() || !parse_numeric(host, 0).empty()) return;

  Lookups& all = lookups();
  MutexLock lock(all.mutex);
  all.entry_of(host).prefetched = true;
  lock.unlock();
  look_up(host, 0, [](const auto&) {});
}

void forget_address(const std::string& host) {
  Lookups& all = lookups();
  MutexLock lock(all.mutex);
  if (const auto it = all.known.find(host); it != all.known.end() && !it->second.pinned) it->second.last.reset();
}

void pin_address(const std::string& host) {
  Lookups& all = lookups();
  MutexLock lock(all.mutex);
  all.entry_of(host).pinned = true;
}

Result<std::vector<Address>> resolve_own_name(const std::string& host, uint16_t port) {
  pin_address(host);
  if (auto last = last_lookup(host, port); last && last->has_value()) return std::move(*last);

  Lookups& all = lookups();
  MutexLock lock(all.mutex);
  const auto resolve_name = all.resolver ? all.resolver : &resolve;
  lock.unlock();
  auto found = resolve_name(host, port);
  lock.lock();
  all.record(host, found);
  return found;
}

struct AddressLookup::Shared {
  explicit Shared(AddressLookup* lookup) : owner(lookup) {}
  Guarded<AddressLookup*> owner;  // null once the lookup is canceled
  std::atomic<bool> used_last_addresses = false;
};

void AddressLookup::start(const std::string& host, uint16_t port, Done done) {
  cancel();
  shared_ = std::make_shared<Shared>(this);
  done_ = std::move(done);

  // Connections that join a slow query do not each wait again.
  timer_ = executor_.after(std::max(kLookupWait - query_age({host, 0}), Duration{}), [this, host, port] {
    timer_ = 0;
    auto last = last_lookup(host, port);
    if (!last || !last->has_value()) return;
    shared_->used_last_addresses = true;
    finish(std::move(*last));
  });

  // With port 0, all ports of a host share one query.
  look_up(host, 0, [shared = shared_, host, port](const Result<std::vector<Address>>& found) {
    auto addresses = last_lookup(host, port).value_or(with_port(found, port));
    const bool still_waiting = shared->owner.with([](AddressLookup* owner) { return owner != nullptr; });
    if (still_waiting || shared->used_last_addresses) forget_unless_peer(host);

    // Posts under the lock, because the executor may be destroyed right after the AddressLookup.
    shared->owner.with([&](AddressLookup* owner) {
      if (owner == nullptr) return;
      owner->executor_.post([shared, result = std::move(addresses)]() mutable {
        AddressLookup* const self = shared->owner.with([](AddressLookup* alive) { return alive; });
        if (self != nullptr) self->finish(std::move(result));
      });
    });
  });
}

void AddressLookup::finish(Result<std::vector<Address>> found) {
  Done done = std::move(done_);
  cancel();
  done(std::move(found));
}

void AddressLookup::cancel() {
  if (!shared_) return;
  std::exchange(shared_, nullptr)->owner.with([](AddressLookup*& owner) { owner = nullptr; });
  executor_.cancel(std::exchange(timer_, 0));
  done_ = nullptr;
}

void set_resolver(Result<std::vector<Address>> (*resolver)(const std::string& host, uint16_t port)) {
  MutexLock lock(lookups().mutex);
  lookups().resolver = resolver;
}

size_t lookup_threads() {
  MutexLock lock(lookups().mutex);
  return lookups().threads;
}

}  // namespace kz::net
