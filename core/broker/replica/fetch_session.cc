#include "core/broker/replica/fetch_session.h"

#include <algorithm>
#include <utility>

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

size_t followed_bytes(const std::string& topic) { return 200 + 2 * topic.size(); }

int32_t next_epoch(int32_t epoch) { return epoch == INT32_MAX ? 1 : epoch + 1; }

}  // namespace

void FetchSession::update(const FetchRequest& request) {
  for (const auto& topic : request.topics) {
    for (const auto& asked : topic.partitions) {
      Key key{asked.partition, topic.topic_id, topic.topic};
      if (const auto known = by_key_.find(key); known != by_key_.end()) {
        known->second->asked = asked;
        continue;
      }
      bytes_ += followed_bytes(topic.topic);
      partitions_.push_back({key, asked, -1, -1});
      by_key_.emplace(std::move(key), std::prev(partitions_.end()));
    }
  }
  for (const auto& topic : request.forgotten_topics_data) {
    for (const int32_t partition : topic.partitions) {
      const auto known = by_key_.find({partition, topic.topic_id, topic.topic});
      if (known == by_key_.end()) continue;
      bytes_ -= followed_bytes(topic.topic);
      partitions_.erase(known->second);
      by_key_.erase(known);
    }
  }
}

void FetchSession::expand(FetchRequest& request) const {
  request.topics.clear();
  for (const Followed& p : partitions_) {
    if (request.topics.empty() || request.topics.back().topic != p.key.topic ||
        request.topics.back().topic_id != p.key.topic_id) {
      request.topics.push_back({p.key.topic, p.key.topic_id, {}});
    }
    request.topics.back().partitions.push_back(p.asked);
  }
}

bool FetchSession::news(const Followed& known, const FetchResponse::PartitionData& data) {
  return data.error_code != ErrorCode::kNone || data.records.size() > 0 ||
         data.high_watermark != known.high_watermark || data.log_start_offset != known.log_start_offset ||
         data.preferred_read_replica >= 0 || data.diverging_epoch.epoch >= 0;
}

bool FetchSession::news(const std::string& topic, const kafka::Uuid& topic_id,
                        const FetchResponse::PartitionData& data) const {
  const auto known = by_key_.find({data.partition_index, topic_id, topic});
  return known == by_key_.end() || news(*known->second, data);
}

void FetchSession::told(FetchResponse& response, bool prune) {
  auto next = partitions_.begin();  // answers are in the session's order, so that hardly any is searched for
  for (auto& topic : response.responses) {
    std::erase_if(topic.partitions, [&](const FetchResponse::PartitionData& data) {
      if (next == partitions_.end() || next->key.partition != data.partition_index ||
          next->key.topic_id != topic.topic_id || next->key.topic != topic.topic) {
        const auto known = by_key_.find({data.partition_index, topic.topic_id, topic.topic});
        if (known == by_key_.end()) return false;
        next = known->second;
      }
      const auto at = next++;
      Followed& p = *at;
      const bool is_news = news(p, data);
      // After an error the partition is told once more, whatever it has.
      p.high_watermark = data.error_code == ErrorCode::kNone ? data.high_watermark : -1;
      p.log_start_offset = data.log_start_offset;
      if (prune && data.records.size() > 0) partitions_.splice(partitions_.end(), partitions_, at);
      return prune && !is_news;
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
    // Nothing is left to follow.
    close(id);
    return Context{};
  }
  const bool fits = cache_.with([&](Cache& cache) {
    const auto entry = cache.entries.find(id);
    if (entry == cache.entries.end()) return true;
    entry->second.used = now;
    entry->second.worth.partitions = partitions;
    return std::exchange(entry->second.bytes, bytes) >= bytes || cache.bytes() <= bytes_max_;
  });
  if (fits) return context;
  close(id);
  return std::unexpected(ErrorCode::kFetchSessionIdNotFound);  // as after an eviction: a full request follows
}

void FetchSessions::finish(const Context& context, const FetchRequest& request, FetchResponse& response,
                           int16_t version, TimePoint now) {
  if (context.session) {
    context.session->with([&](FetchSession& session) {
      response.session_id = session.id;
      if (session.epoch == context.epoch) return session.told(response, true);
      // The session went on with a copy of this request.
      response.error_code = ErrorCode::kInvalidFetchSessionEpoch;
      response.responses.clear();
    });
    return;
  }
  if (!context.may_create) return;
  size_t partitions = 0, bytes = 0;
  for (const auto& topic : request.topics) {
    partitions += topic.partitions.size();
    bytes += topic.partitions.size() * followed_bytes(topic.topic);
  }
  if (bytes > bytes_max_) return;
  const EvictionKey worth{context.follower, partitions};
  std::shared_ptr<Guarded<FetchSession>> session;
  cache_.with([&](Cache& cache) {
    while (cache.entries.size() >= slots_ || cache.bytes() + bytes > bytes_max_) {
      if (!make_room(cache, worth, now)) return;
    }
    int32_t id = 0;
    do {
      id = static_cast<int32_t>(cache.rng.between(1, INT32_MAX));
    } while (cache.entries.contains(id));
    session = std::make_shared<Guarded<FetchSession>>(id, version >= 13);
    cache.entries.emplace(id, Entry{session, worth, now, now, bytes});
  });
  if (!session) return;  // id 0: the reader goes on with full requests
  session->with([&](FetchSession& s) {
    s.update(request);
    s.told(response, false);
    response.session_id = s.id;
  });
}

int64_t FetchSessions::answer_bytes(const Context& context, const FetchResponse& response) const {
  constexpr int64_t kFrame = 22, kTopic = 8, kPartition = 42;  // without names and records
  const auto sum = [&](auto told) {
    int64_t bytes = kFrame;
    for (const auto& topic : response.responses) {
      int64_t partitions = 0;
      for (const auto& data : topic.partitions) {
        if (told(topic, data)) partitions += kPartition + static_cast<int64_t>(data.records.size());
      }
      if (partitions > 0) bytes += kTopic + static_cast<int64_t>(topic.topic.size()) + partitions;
    }
    return bytes;
  };
  if (!context.session) return sum([](const auto&, const auto&) { return true; });
  return context.session->with([&](const FetchSession& session) {
    return sum([&](const auto& topic, const auto& data) { return session.news(topic.topic, topic.topic_id, data); });
  });
}

void FetchSessions::skip(const Context& context, FetchResponse& response) const {
  if (!context.session) return;
  context.session->with([&](const FetchSession& session) {
    response.session_id = session.id;
    if (session.epoch != context.epoch) response.error_code = ErrorCode::kInvalidFetchSessionEpoch;
  });
}

// FetchSessionCache.tryEvict: whoever was idle for long goes first; then the least worth, unless it is young and the
// newcomer no follower.
bool FetchSessions::make_room(Cache& cache, EvictionKey worth, TimePoint now) const {
  if (cache.entries.empty()) return false;
  const auto idle = std::ranges::min_element(cache.entries, {}, [](const auto& e) { return e.second.used; });
  if (now - idle->second.used > kEvictionAge) {
    cache.entries.erase(idle);
    return true;
  }
  auto least = cache.entries.end();
  for (auto it = cache.entries.begin(); it != cache.entries.end(); ++it) {
    const bool old = now - it->second.created > kEvictionAge;
    if (!old && (!worth.follower || it->second.worth.follower)) continue;
    if (least == cache.entries.end() || it->second.worth < least->second.worth) least = it;
  }
  if (least == cache.entries.end() || worth <= least->second.worth) return false;
  cache.entries.erase(least);
  return true;
}

}  // namespace kz::broker
