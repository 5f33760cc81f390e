#include "core/broker/replica/fetch_session.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace kz::broker {

using kafka::ErrorCode;
using kafka::FetchRequest;
using kafka::FetchResponse;

namespace {

// FetchMetadata.java.
constexpr int32_t kInitialEpoch = 0;
constexpr int32_t kFinalEpoch = -1;
// KafkaServer.MIN_INCREMENTAL_FETCH_SESSION_EVICTION_MS.
constexpr Duration kEvictionAge = ms(120000);

size_t cached_partition_bytes(const std::string& topic) { return 200 + 2 * topic.size(); }

int32_t next_epoch(int32_t epoch) { return epoch == INT32_MAX ? 1 : epoch + 1; }

}  // namespace

void FetchSession::update(const FetchRequest& request) {
  for (const auto& topic : request.topics) {
    for (const auto& fetch_data : topic.partitions) {
      Key key{fetch_data.partition, topic.topic_id, topic.topic};
      if (const auto cached = by_key_.find(key); cached != by_key_.end()) {
        cached->second->fetch_data = fetch_data;
        continue;
      }
      bytes_ += cached_partition_bytes(topic.topic);
      partitions_.push_back({key, fetch_data, -1, -1});
      by_key_.emplace(std::move(key), std::prev(partitions_.end()));
    }
  }
  for (const auto& topic : request.forgotten_topics_data) {
    for (const int32_t partition : topic.partitions) {
      const auto cached = by_key_.find({partition, topic.topic_id, topic.topic});
      if (cached == by_key_.end()) continue;
      KZ_ASSERT(bytes_ >= cached_partition_bytes(topic.topic));
      bytes_ -= cached_partition_bytes(topic.topic);
      partitions_.erase(cached->second);
      by_key_.erase(cached);
    }
  }
}

void FetchSession::expand(FetchRequest& request) const {
  KZ_ASSERT(partitions_.size() == by_key_.size());
  request.topics.clear();
  for (const CachedPartition& p : partitions_) {
    if (request.topics.empty() || request.topics.back().topic != p.key.topic ||
        request.topics.back().topic_id != p.key.topic_id) {
      request.topics.push_back({p.key.topic, p.key.topic_id, {}});
    }
    request.topics.back().partitions.push_back(p.fetch_data);
  }
}

bool FetchSession::must_respond(const CachedPartition& cached, const FetchResponse::PartitionData& data) {
  return data.error_code != ErrorCode::kNone || data.records.size() > 0 ||
         data.high_watermark != cached.high_watermark || data.log_start_offset != cached.log_start_offset ||
         data.preferred_read_replica >= 0 || data.diverging_epoch.epoch >= 0;
}

bool FetchSession::must_respond(const std::string& topic, const kafka::Uuid& topic_id,
                                const FetchResponse::PartitionData& data) const {
  const auto cached = by_key_.find({data.partition_index, topic_id, topic});
  return cached == by_key_.end() || must_respond(*cached->second, data);
}

void FetchSession::update_from_response(FetchResponse& response, bool prune) {
  auto next = partitions_.begin();  // responses follow the session's order, so a lookup is rarely needed
  for (auto& topic : response.responses) {
    std::erase_if(topic.partitions, [&](const FetchResponse::PartitionData& data) {
      if (next == partitions_.end() || next->key.partition != data.partition_index ||
          next->key.topic_id != topic.topic_id || next->key.topic != topic.topic) {
        const auto cached = by_key_.find({data.partition_index, topic.topic_id, topic.topic});
        if (cached == by_key_.end()) return false;
        next = cached->second;
      }
      const auto at = next++;
      CachedPartition& p = *at;
      const bool changed = must_respond(p, data);
      // After an error, -1 forces the partition into the next response.
      p.high_watermark = data.error_code == ErrorCode::kNone ? data.high_watermark : -1;
      p.log_start_offset = data.log_start_offset;
      if (prune && data.records.size() > 0) partitions_.splice(partitions_.end(), partitions_, at);
      return prune && !changed;
    });
  }
  if (prune) std::erase_if(response.responses, [](const auto& topic) { return topic.partitions.empty(); });
}

size_t FetchSessions::Cache::bytes() const {
  size_t sum = 0;
  for (const auto& [id, entry] : entries) sum += entry.bytes;
  return sum;
}

void FetchSessions::close(int32_t id) {
  cache_.with([&](Cache& cache) { cache.entries.erase(id); });
}

std::expected<FetchSessions::Context, ErrorCode> FetchSessions::begin(FetchRequest& request, int16_t version,
                                                                      TimePoint now) {
  if (request.session_epoch == kInitialEpoch || request.session_epoch == kFinalEpoch) {
    if (request.session_id != 0) close(request.session_id);
    return Context{nullptr, 0, request.session_epoch == kInitialEpoch, request.replica_id >= 0};
  }
  const int32_t id = request.session_id;
  Context context;
  context.session = cache_.with([&](Cache& cache) {
    const auto entry = cache.entries.find(id);
    return entry == cache.entries.end() ? nullptr : entry->second.session;
  });
  if (!context.session) return std::unexpected(ErrorCode::kFetchSessionIdNotFound);
  size_t partitions = 0, bytes = 0;
  const ErrorCode code = context.session->with([&](FetchSession& session) {
    if (session.epoch != request.session_epoch) return ErrorCode::kInvalidFetchSessionEpoch;
    if (session.by_id != (version >= 13)) return ErrorCode::kFetchSessionTopicIdError;
    session.update(request);
    partitions = session.size();
    bytes = session.bytes();
    if (partitions > 0) session.expand(request);
    session.epoch = context.epoch = next_epoch(session.epoch);
    return ErrorCode::kNone;
  });
  if (code != ErrorCode::kNone) return std::unexpected(code);
  if (partitions == 0) {
    // The session has no partitions left.
    close(id);
    return Context{};
  }
  const bool fits = cache_.with([&](Cache& cache) {
    const auto entry = cache.entries.find(id);
    if (entry == cache.entries.end()) return true;
    entry->second.used = now;
    entry->second.eviction_key.partitions = partitions;
    return std::exchange(entry->second.bytes, bytes) >= bytes || cache.bytes() <= bytes_max_;
  });
  if (fits) return context;
  close(id);
  return std::unexpected(ErrorCode::kFetchSessionIdNotFound);  // like an eviction: the client sends a full request
}

void FetchSessions::finish(const Context& context, const FetchRequest& request, FetchResponse& response,
                           int16_t version, TimePoint now) {
  if (context.session) {
    context.session->with([&](FetchSession& session) {
      response.session_id = session.id;
      if (session.epoch == context.epoch) return session.update_from_response(response, true);
      // A duplicate of this request has advanced the session epoch.
      response.error_code = ErrorCode::kInvalidFetchSessionEpoch;
      response.responses.clear();
    });
    return;
  }
  if (!context.may_create) return;
  size_t partitions = 0, bytes = 0;
  for (const auto& topic : request.topics) {
    partitions += topic.partitions.size();
    bytes += topic.partitions.size() * cached_partition_bytes(topic.topic);
  }
  if (bytes > bytes_max_) return;
  const EvictionKey eviction_key{context.follower, partitions};
  std::shared_ptr<Guarded<FetchSession>> session;
  cache_.with([&](Cache& cache) {
    while (cache.entries.size() >= slots_ || cache.bytes() + bytes > bytes_max_) {
      if (!try_evict(cache, eviction_key, now)) return;
    }
    int32_t id = 0;
    do {
      id = static_cast<int32_t>(cache.rng.between(1, INT32_MAX));
    } while (cache.entries.contains(id));
    session = std::make_shared<Guarded<FetchSession>>(id, version >= 13);
    cache.entries.emplace(id, Entry{session, eviction_key, now, now, bytes});
  });
  if (!session) return;  // with session id 0 the client keeps sending full requests
  session->with([&](FetchSession& s) {
    s.update(request);
    s.update_from_response(response, false);
    response.session_id = s.id;
  });
}

int64_t FetchSessions::estimate_response_bytes(const Context& context, const FetchResponse& response) const {
  constexpr int64_t kFrame = 22, kTopic = 8, kPartition = 42;  // excluding topic names and records
  const auto sum = [&](auto included) {
    int64_t bytes = kFrame;
    for (const auto& topic : response.responses) {
      int64_t partitions = 0;
      for (const auto& data : topic.partitions) {
        if (included(topic, data)) partitions += kPartition + static_cast<int64_t>(data.records.size());
      }
      if (partitions > 0) bytes += kTopic + static_cast<int64_t>(topic.topic.size()) + partitions;
    }
    return bytes;
  };
  if (!context.session) return sum([](const auto&, const auto&) { return true; });
  return context.session->with([&](const FetchSession& session) {
    return sum(
        [&](const auto& topic, const auto& data) { return session.must_respond(topic.topic, topic.topic_id, data); });
  });
}

void FetchSessions::skip(const Context& context, FetchResponse& response) const {
  if (!context.session) return;
  context.session->with([&](const FetchSession& session) {
    response.session_id = session.id;
    if (session.epoch != context.epoch) response.error_code = ErrorCode::kInvalidFetchSessionEpoch;
  });
}

// Evicts the least recently used session if it has been idle for kEvictionAge. Otherwise evicts the session with the
// smallest key below `eviction_key`. A session younger than kEvictionAge is evicted only if it is a consumer's and the
// new one is a follower's. Source: FetchSessionCache.tryEvict.
bool FetchSessions::try_evict(Cache& cache, EvictionKey eviction_key, TimePoint now) const {
  if (cache.entries.empty()) return false;
  const auto idle = std::ranges::min_element(cache.entries, {}, [](const auto& e) { return e.second.used; });
  if (now - idle->second.used > kEvictionAge) {
    cache.entries.erase(idle);
    return true;
  }
  auto least = cache.entries.end();
  for (auto it = cache.entries.begin(); it != cache.entries.end(); ++it) {
    const bool old = now - it->second.created > kEvictionAge;
    if (!old && (!eviction_key.follower || it->second.eviction_key.follower)) continue;
    if (least == cache.entries.end() || it->second.eviction_key < least->second.eviction_key) least = it;
  }
  if (least == cache.entries.end() || eviction_key <= least->second.eviction_key) return false;
  cache.entries.erase(least);
  return true;
}

}  // namespace kz::broker
