// The broker side of incremental fetch sessions (KIP-227). The broker caches each partition's fetch parameters and the
// offsets that it last returned. Requests and responses then contain only the partitions that changed.
// Source: FetchSession.scala @ 3.4.0.
#pragma once
#include <compare>
#include <cstdint>
#include <expected>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "core/base/guarded.h"
#include "core/base/ids.h"
#include "core/base/rng.h"
#include "core/base/time.h"
#include "core/kafka/message/fetch.h"

namespace kz::broker {

// The cached partitions of one session. Not thread-safe; FetchSessions provides the lock.
class FetchSession {
 public:
  FetchSession(int32_t session_id, bool topics_by_id) : id(session_id), by_id(topics_by_id) {}

  // Adds, updates and removes cached partitions as `request` specifies.
  void update(const kafka::FetchRequest& request);
  // Turns an incremental request into the equivalent full request.
  void expand(kafka::FetchRequest& request) const;
  // Caches the offsets in `response`. If `prune` is set, also removes unchanged partitions from the response and moves
  // partitions that returned records to the end of the session's order, so that no partition starves.
  void update_from_response(kafka::FetchResponse& response, bool prune);
  // Whether an incremental response must include this partition.
  bool must_respond(const std::string& topic, const kafka::Uuid& topic_id,
                    const kafka::FetchResponse::PartitionData& data) const;
  size_t size() const { return partitions_.size(); }
  size_t bytes() const { return bytes_; }  // estimated memory use

  const int32_t id;
  const bool by_id;   // topics are identified by id (version 13 and later) instead of by name
  int32_t epoch = 1;  // expected in the next request

 private:
  struct Key {
    int32_t partition = 0;  // first, because it is the cheapest to compare
    kafka::Uuid topic_id;   // set instead of `topic` if by_id
    std::string topic;
    friend auto operator<=>(const Key&, const Key&) = default;
  };
  struct CachedPartition {
    Key key;
    kafka::FetchRequest::FetchPartition fetch_data;
    Offset high_watermark = -1;  // as last returned
    Offset log_start_offset = -1;
  };
  static bool must_respond(const CachedPartition& cached, const kafka::FetchResponse::PartitionData& data);

  std::list<CachedPartition> partitions_;
  // not a hash map: clients choose the keys and could force collisions
  std::map<Key, std::list<CachedPartition>::iterator> by_key_;
  size_t bytes_ = 0;
};

// The broker's fetch session cache, limited in slots and bytes. Thread-safe; each session has its own lock.
class FetchSessions {
 public:
  // bytes_max limits the memory of all sessions together. A session caches every requested partition, including unknown
  // and unauthorized ones.
  FetchSessions(int32_t slots, uint64_t seed, size_t bytes_max)
      : slots_(static_cast<size_t>(slots)), bytes_max_(bytes_max), cache_(Cache{{}, Rng(seed)}) {}

  // The session state of one request, from its arrival until its response.
  struct Context {
    std::shared_ptr<Guarded<FetchSession>> session;  // set for an incremental request
    int32_t epoch = 0;                               // the session's epoch after this request
    bool may_create = false;
    bool follower = false;  // a follower's new session may evict consumer sessions
  };
  // Expands an incremental request in place. An error applies to the whole request.
  std::expected<Context, kafka::ErrorCode> begin(kafka::FetchRequest& request, int16_t version, TimePoint now);
  // Creates a session for a full request, or removes unchanged partitions from an incremental response. `response` must
  // contain every partition of `request`, in the same order.
  void finish(const Context& context, const kafka::FetchRequest& request, kafka::FetchResponse& response,
              int16_t version, TimePoint now);
  // Estimates the encoded size of `response` after pruning, to within a few bytes per partition.
  int64_t estimate_response_bytes(const Context& context, const kafka::FetchResponse& response) const;
  // Replaces finish() for a throttled, empty response. The cached offsets stay unchanged.
  void skip(const Context& context, kafka::FetchResponse& response) const;
  size_t size() const {
    return cache_.with([](const Cache& c) { return c.entries.size(); });
  }

 private:
  // The smallest key is evicted first: consumers before followers, then sessions with fewer partitions.
  struct EvictionKey {
    bool follower = false;
    size_t partitions = 0;
    friend auto operator<=>(const EvictionKey&, const EvictionKey&) = default;
  };
  struct Entry {
    std::shared_ptr<Guarded<FetchSession>> session;
    EvictionKey eviction_key;
    TimePoint created;
    TimePoint used;
    size_t bytes = 0;
  };
  struct Cache {
    std::map<int32_t, Entry> entries;
    Rng rng;
    size_t bytes() const;
  };
  bool try_evict(Cache& cache, EvictionKey eviction_key, TimePoint now) const;
  void close(int32_t id);

  const size_t slots_;
  const size_t bytes_max_;
  Guarded<Cache> cache_;
};

}  // namespace kz::broker
