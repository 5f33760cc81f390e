// The broker's cache of incremental fetch sessions (KIP-227), limited in slots and bytes.
// Source: FetchSessionCache and FetchManager in FetchSession.scala @ 3.4.0.
#pragma once
#include <atomic>
#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "core/base/guarded.h"
#include "core/base/rng.h"
#include "core/broker/replica/fetch_session.h"

namespace kz::broker {

// Thread-safe.
class FetchSessionCache {
  struct Shared;

 public:
  // bytes_max limits the memory of all sessions together. A session caches every requested partition, including unknown
  // and unauthorized ones.
  FetchSessionCache(int32_t slots, uint64_t seed, size_t bytes_max)
      : slots_(static_cast<size_t>(slots)), bytes_max_(bytes_max), cache_(seed) {}

  // The exclusive use of a session by one request. It may outlive the cache.
  class Lease {
   public:
    Lease(Lease&&) = default;
    ~Lease();
    FetchSession& session() const;
    explicit operator bool() const { return shared_ != nullptr; }
    bool incremental() const { return id_ != 0; }

   private:
    friend class FetchSessionCache;
    Lease(std::shared_ptr<Shared> shared, int32_t id, bool may_cache)
        : shared_(std::move(shared)), id_(id), may_cache_(may_cache) {}
    std::shared_ptr<Shared> shared_;
    int32_t id_;
    bool may_cache_;
  };

  // Returns a new session for a full request, and the updated session for an incremental one. An error applies to the
  // whole request.
  KafkaResult<Lease> begin(const kafka::FetchRequest& request, int16_t version, TimePoint now);
  // Call before the response is sent. Caches the session of a full request if there is room; a follower's session may
  // evict consumer sessions. Returns the session id for the response, or 0.
  int32_t finish(Lease lease, bool follower, TimePoint now);
  // Replaces finish() for a throttled, empty response, which does not create a session.
  static int32_t skip(Lease lease) { return lease.id_; }
  size_t size() const {
    return cache_.with([](const Cache& c) { return c.entries.size(); });
  }
  // The sessions that have made room for others since startup.
  int64_t evictions() const {
    return cache_.with([](const Cache& c) { return c.evictions; });
  }

 private:
  // The smallest key is evicted first: consumers before followers, then sessions with fewer partitions.
  struct EvictionKey {
    bool follower = false;
    size_t partitions = 0;
    friend auto operator<=>(const EvictionKey&, const EvictionKey&) = default;
  };
  struct Entry {
    std::shared_ptr<Shared> shared;
    EvictionKey eviction_key;
    TimePoint created;
    TimePoint used;
    size_t bytes = 0;
    int32_t epoch = 1;  // expected in the next request
  };
  struct Cache {
    explicit Cache(uint64_t seed) : rng(seed) {}
    // The caller destroys the session after releasing the lock, because that locks the session's partitions.
    std::shared_ptr<Shared> take(int32_t id);
    int32_t choose_victim(EvictionKey eviction_key, TimePoint now);  // 0 if there is none

    std::map<int32_t, Entry> entries;
    Rng rng;
    int64_t evictions = 0;
    size_t bytes = 0;
    // A client without a session tries to create one with each request. Failed searches are not repeated at once.
    EvictionKey rejected_key;
    TimePoint rejected_until;
  };
  KafkaResult<Lease> acquire(const kafka::FetchRequest& request, int16_t version, TimePoint now);
  bool resize(const Lease& lease);  // false if the session no longer fits
  void close(int32_t id);

  const size_t slots_;
  const size_t bytes_max_;
  Guarded<Cache> cache_;
};

}  // namespace kz::broker
