#include "core/admin/browse/partition_fetcher.h"

#include <algorithm>
#include <map>

#include "core/admin/cluster.h"
#include "core/admin/retries.h"
#include "core/kafka/message/fetch.h"

namespace kz::admin {
namespace {

// Kafka 4.0 removed the versions before 4. Versions from 13 on need topic IDs, which Kafka 2.7 does not have.
constexpr int16_t kFetchVersionMin = 4, kFetchVersionMax = 12;
// With min_bytes = 0 a broker responds at once. It only waits for records in tiered storage (KIP-405).
constexpr int32_t kRemoteReadWaitMs = 500;

struct LeaderFetch {
  kafka::FetchRequest request{};
  std::map<TopicPartition, size_t> targets{};  // the index of each
  Future<Result<kafka::FetchResponse>> response{};
};

void add_fetch_target(kafka::FetchRequest& request, const FetchTarget& target) {
  auto& partition = topic_entry(request.topics, target.tp.topic).partitions.emplace_back();
  partition.partition = target.tp.partition;
  partition.fetch_offset = target.offset;
  partition.partition_max_bytes = target.max_bytes;
}

// With `authoritative`, the broker would have returned a batch if there were one.
void read_fetched_partition(const kafka::FetchResponse::PartitionData& data, bool authoritative, FetchOutcome& out) {
  client::FetchedChunk& chunk = out.chunk;
  out.error = data.error_code;
  if (out.error != kafka::ErrorCode::kNone) return;
  out.end = chunk.read_committed && data.last_stable_offset >= 0 ? data.last_stable_offset : data.high_watermark;
  chunk.records = data.records.slice();
  chunk.next = client::end_of_records(chunk.records.bytes(), chunk.from);
  // Compaction has removed the last offsets of the log.
  if (authoritative && chunk.records.empty()) chunk.next = std::max(chunk.from, out.end);
  if (!chunk.read_committed || !data.aborted_transactions) return;
  for (const auto& a : *data.aborted_transactions) chunk.aborted.emplace_back(a.producer_id, a.first_offset);
  std::ranges::sort(chunk.aborted, {}, &std::pair<int64_t, Offset>::second);
}

}  // namespace

Task<AdminResult<void>> PartitionFetcher::refresh() {
  const auto cluster = co_await describe_cluster(client_);  // updates the addresses of the brokers
  if (!cluster) co_return std::unexpected(cluster.error());
  KZ_CO_TRY(Topics fresh, co_await find_topics(client_, stale_));
  for (auto& entry : fresh) topics_[entry.first] = std::move(entry.second);
  stale_.clear();
  co_return AdminResult<void>();
}

Task<AdminResult<std::vector<FetchOutcome>>> PartitionFetcher::fetch(std::vector<FetchTarget> targets,
                                                                     size_t total_bytes) {
  if (!stale_.empty()) {
    KZ_CO_RETURN_IF_ERROR(co_await refresh());
  }
  std::vector<FetchOutcome> outcomes(targets.size());
  std::map<BrokerId, LeaderFetch> fetches;
  for (size_t i = 0; i < targets.size(); ++i) {
    const FetchTarget& target = targets[i];
    outcomes[i].chunk = {target.tp, {}, target.offset, target.offset, read_committed_, {}};
    const client::TopicInfo& topic = topics_[target.tp.topic];
    const auto found = topic.partitions.find(target.tp.partition);
    if (topic.error != kafka::ErrorCode::kNone) {
      outcomes[i].error = topic.error;
    } else if (found == topic.partitions.end()) {
      outcomes[i].error = kafka::ErrorCode::kUnknownTopicOrPartition;
    } else if (found->second.leader < 0) {
      outcomes[i].error = kafka::ErrorCode::kLeaderNotAvailable;
    } else {
      LeaderFetch& leader = fetches[found->second.leader];
      add_fetch_target(leader.request, target);
      leader.targets.emplace(target.tp, i);
    }
  }

  // Client::send_each() would keep retrying a broker that is down, although its partitions have new leaders.
  client::KafkaClient& kafka_client = client_.calls().client();
  const client::SendOptions options{.min_version = kFetchVersionMin,
                                    .max_version = kFetchVersionMax,
                                    .timeout_ms = static_cast<int32_t>(std::min<int64_t>(
                                        kafka_client.config().request_timeout_ms, client_.api_timeout() / ms(1)))};
  const TimePoint sent = client_.now().mono;
  for (auto& entry : fetches) {
    kafka::FetchRequest& request = entry.second.request;
    request.replica_id = -1;
    request.max_wait_ms = kRemoteReadWaitMs;
    request.max_bytes = static_cast<int32_t>(std::clamp<size_t>(total_bytes / fetches.size(), 1, INT32_MAX));
    request.isolation_level = read_committed_ ? 1 : 0;
    kafka_client.send<kafka::FetchRequest, kafka::FetchResponse>(
        entry.first, std::move(request), options,
        [done = entry.second.response.callback()](Result<kafka::FetchResponse> r, int16_t) { done(std::move(r)); });
  }

  int32_t throttle_ms = 0;
  for (auto& entry : fetches) {
    const std::map<TopicPartition, size_t>& requested = entry.second.targets;
    const auto wait = kafka_client.begin_wait("records from " + requested.begin()->first.text());
    const auto gave_up = std::make_shared<std::optional<client::Stall>>();
    wait->node = entry.first;
    wait->give_up = [gave_up, &kafka_client, leader = entry.first](const client::Stall& stall) {
      *gave_up = stall;
      kafka_client.connections().disconnect(leader);
    };
    Future<Result<kafka::FetchResponse>>& pending = entry.second.response;
    const Result<kafka::FetchResponse> response = co_await pending;
    if (*gave_up) {
      co_return std::unexpected(AdminError::of(kafka::ErrorCode::kRequestTimedOut)
                                    .explained(kafka_client.config(), **gave_up, (*gave_up)->failure_text()));
    }
    if (!response) {
      if (response.error().code != Errc::kUnsupportedVersion) continue;
      co_return std::unexpected(AdminError::unsupported_api(kafka::FetchRequest::kName, ""));
    }
    size_t first = targets.size();
    for (const auto& target : requested) {
      first = std::min(first, target.second);
      // A throttled response has no partitions (KIP-219).
      if (response->throttle_time_ms > 0) outcomes[target.second].error = kafka::ErrorCode::kNone;
    }
    throttle_ms = std::max(throttle_ms, response->throttle_time_ms);
    // A slow empty response may be a read from tiered storage that timed out.
    const bool prompt = response->throttle_time_ms == 0 && client_.now().mono - sent < ms(kRemoteReadWaitMs / 2);
    for (const auto& topic : response->responses) {
      for (const auto& data : topic.partitions) {
        const auto at = requested.find({topic.topic, data.partition_index});
        if (at != requested.end()) read_fetched_partition(data, prompt && at->second == first, outcomes[at->second]);
      }
    }
  }
  for (const FetchOutcome& outcome : outcomes) {
    if (kafka::error_retriable(outcome.error)) invalidate(outcome.chunk.tp.topic);
  }
  if (throttle_ms > 0) {
    Retries throttled(client_, client_.api_timeout(), true);
    throttled.allow("records", kafka::ErrorCode::kThrottlingQuotaExceeded);
    co_await client_.sleep(std::min(ms(throttle_ms), client_.api_timeout()));
  }
  co_return std::move(outcomes);
}

}  // namespace kz::admin
