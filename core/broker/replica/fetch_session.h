// Fetch sessions (KIP-227): the broker remembers what a reader asked for and what it told, so that the next request
// names only what changed and the answer only partitions with news. Source: FetchSession.scala @ 3.4.0.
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

// Which partitions a session follows. Guarded by FetchSessions; not thread-safe.
class FetchSession {
 public:
  FetchSession(int32_t session_id, bool topics_by_id) : id(session_id), by_id(topics_by_id) {}

  // What a request adds, changes and forgets.
  void update(const kafka::FetchRequest& request);
  // The whole request that an incremental one stands for.
  void expand(kafka::FetchRequest& request) const;
  // Remembers what `response` tells. With prune, partitions without news leave it; those with records go to the end of
  // the order, so that each gets its turn at the front.
  void told(kafka::FetchResponse& response, bool prune);
  // Whether the reader learns anything by it that it has not been told.
  bool news(const std::string& topic, const kafka::Uuid& topic_id,
            const kafka::FetchResponse::PartitionData& data) const;
  size_t size() const { return partitions_.size(); }
  size_t bytes() const { return bytes_; }  // of memory, roughly

  const int32_t id;
  const bool by_id;   // topics by id (version 13) or by name
  int32_t epoch = 1;  // of the next request

 private:
  struct Key {
    int32_t partition = 0;  // first: the cheapest to compare
    kafka::Uuid topic_id;   // by id, or
    std::string topic;
    friend auto operator<=>(const Key&, const Key&) = default;
  };
  struct Followed {
    Key key;
    kafka::FetchRequest::FetchPartition asked;
    Offset high_watermark = -1;  // as last told
    Offset log_start_offset = -1;
  };
  static bool news(const Followed& known, const kafka::FetchResponse::PartitionData& data);

  std::list<Followed> partitions_;
  std::map<Key, std::list<Followed>::iterator> by_key_;  // no hash: readers choose the keys, and could make all collide
  size_t bytes_ = 0;
};

// All sessions of a broker, in a limited number of slots and bytes. Thread-safe; a session has a guard of its own.
class FetchSessions {
 public:
  // bytes_max: of all sessions. A session follows whatever it is told to, also what does not exist or may not be read.
  FetchSessions(int32_t slots, uint64_t seed, size_t bytes_max)
      : slots_(static_cast<size_t>(slots)), bytes_max_(bytes_max), cache_(Cache{{}, Rng(seed)}) {}

  // What a request is to the sessions, from its arrival to its answer.
  struct Context {
    std::shared_ptr<Guarded<FetchSession>> session;  // of an incremental request
    int32_t epoch = 0;                               // the session's after this request
    bool may_create = false;
    bool follower = false;  // a new session may evict those of consumers
  };
  // Completes an incremental request in place. An error answers the whole request.
  std::expected<Context, kafka::ErrorCode> begin(kafka::FetchRequest& request, int16_t version, TimePoint now);
  // `response` has a partition for each of `request`, in its order. Gives it a session, or takes out what is no news.
  void finish(const Context& context, const kafka::FetchRequest& request, kafka::FetchResponse& response,
              int16_t version, TimePoint now);
  // How long an answer with this `response` would be, give or take some bytes a partition.
  int64_t answer_bytes(const Context& context, const kafka::FetchResponse& response) const;
  // Instead of finish(), for an empty response: the reader has been told nothing.
  void skip(const Context& context, kafka::FetchResponse& response) const;
  size_t size() const {
    return cache_.with([](const Cache& c) { return c.entries.size(); });
  }

 private:
  // Followers come before consumers, many partitions before few.
  struct EvictionKey {
    bool follower = false;
    size_t partitions = 0;
    friend auto operator<=>(const EvictionKey&, const EvictionKey&) = default;
  };
  struct Entry {
    std::shared_ptr<Guarded<FetchSession>> session;
    EvictionKey worth;
    TimePoint created;
    TimePoint used;
    size_t bytes = 0;
  };
  struct Cache {
    std::map<int32_t, Entry> entries;
    Rng rng;
    size_t bytes() const;
  };
  bool make_room(Cache& cache, EvictionKey worth, TimePoint now) const;
  void close(int32_t id);

  const size_t slots_;
  const size_t bytes_max_;
  Guarded<Cache> cache_;
};

}  // namespace kz::broker
