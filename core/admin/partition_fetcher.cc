#include "core/admin/partition_fetcher.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <ranges>

#include "core/admin/cluster.h"
#include "core/admin/retries.h"
#include "core/client/consumer/broker_fetch.h"

namespace kz::admin {
namespace {

// Request.DebuggingConsumerId: the replica id that may fetch from followers.
constexpr int32_t kDebuggingConsumer = -2;
// With min_bytes = 0 a broker responds at once. It only waits for records in tiered storage (KIP-405).
constexpr int32_t kRemoteReadWaitMs = 500;
// Without topic ids, a longer pause between two fetches needs a check. A scan that follows polls more often.
constexpr Duration kUncheckedPauseMax = ms(500);

AdminError recreated_error(const std::string& topic) {
  return AdminError::of(
      kafka::ErrorCode::kInconsistentTopicId,
      fmt::format("topic '{}' was deleted and created again; the records of the new topic were not read", topic));
}

struct RequestedPartition {
  size_t index = 0;  // of the target
  LeaderEpoch epoch = -1;
  LeaderEpoch earlier_epoch = -1;  // set if the leader must confirm that it has the records of that epoch
  bool checks_recreation = false;  // the fetch starts one record earlier
};

// Returns whether the leader has responded to the check of the earlier epoch instead of returning records, and has
// found no loss. Source: Partition.readRecords @ 3.9.1.
AdminResult<bool> only_confirms_epoch(const kafka::FetchResponse::PartitionData& data, const FetchTarget& target) {
  // This is also the response of a log without epochs. If the offset is the cause, the next fetch shows that.
  if (data.error_code == kafka::ErrorCode::kOffsetOutOfRange) return true;
  const Offset end = data.diverging_epoch.end_offset;
  if (data.error_code != kafka::ErrorCode::kNone || end < 0) return false;
  if (end >= target.offset) return true;
  return std::unexpected(read_error(
      target.tp, AdminError::of(kafka::ErrorCode::kOffsetOutOfRange,
                                fmt::format("a new leader has truncated the log from offset {} to {}; the records from "
                                            "offset {} on are new, and were not read",
                                            target.offset, end, end))));
}

// With `authoritative`, the broker would have returned a batch if there were one.
void read_fetched_partition(const kafka::FetchResponse::PartitionData& data, bool authoritative, FetchOutcome& out) {
  client::FetchedChunk& chunk = out.chunk;
  out.error = data.error_code;
  if (out.error != kafka::ErrorCode::kNone) return;
  out.end = chunk.read_committed && data.last_stable_offset >= 0 ? data.last_stable_offset : data.high_watermark;
  out.held = std::max<int64_t>(data.high_watermark - out.end, 0);
  chunk = client::fetched_chunk(chunk.tp, chunk.from, chunk.read_committed, data);
  // Compaction has removed the last offsets of the log.
  if (authoritative && chunk.records.empty()) chunk.next = std::max(chunk.from, out.end);
}

}  // namespace

// The callbacks of its requests share it.
struct PartitionFetcher::Round {
  struct Request {
    std::map<TopicPartition, RequestedPartition> partitions{};
    std::optional<Result<kafka::FetchResponse>> response{};
    Duration took{};
    std::function<void(bool)> on_response{};
  };
  std::vector<FetchTarget> targets;
  std::vector<FetchOutcome> outcomes;
  std::map<BrokerId, Request> requests;
  TimePoint sent;
};

AdminError read_error(const TopicPartition& tp, AdminError error) {
  error.message = error.kafka_error == kafka::ErrorCode::kTopicAuthorizationFailed
                      ? fmt::format("the user lacks the Read permission on topic '{}'", tp.topic)
                  : error.message.contains(tp.text() + " ")
                      ? error.message
                      : fmt::format("cannot read {}: {}", tp.text(), error.message);
  return error;
}

Task<AdminResult<void>> PartitionFetcher::refresh() {
  const auto cluster = co_await describe_cluster(client_);  // updates the addresses of the brokers
  if (!cluster) co_return std::unexpected(cluster.error());
  KZ_CO_TRY(Topics fresh, co_await find_topics(client_, stale_));
  for (auto& [name, topic] : fresh) {
    client::TopicInfo& known = topics_[name];
    if (topic.id.is_zero()) topic.id = known.id;  // the topic is missing for now
    if (!known.id.is_zero() && topic.id != known.id) co_return std::unexpected(recreated_error(name));
    known = std::move(topic);
  }
  stale_.clear();
  co_return AdminResult<void>();
}

LeaderEpoch PartitionFetcher::fetched_epoch(const TopicPartition& tp) const {
  const auto found = fetched_epochs_.find(tp);
  return found == fetched_epochs_.end() ? -1 : found->second;
}

// Returns false if the check has used up the response.
AdminResult<bool> PartitionFetcher::passes_recreation_check(const TopicPartition& tp, bool is_check, TimePoint sent,
                                                            TimePoint received, kafka::ErrorCode error, Bytes records) {
  using Log = client::RecreationCheck::Log;
  const auto found = recreation_checks_.find(tp);
  if (found == recreation_checks_.end()) return true;
  client::RecreationCheck& check = found->second;
  const Log log = check.judge(is_check, error, records);
  if (log == Log::kRecreated) return std::unexpected(recreated_error(tp.topic));
  if (log == Log::kSame && error == kafka::ErrorCode::kNone && (!is_check || !records.empty()))
    check.add(records, (is_check ? received : sent) + kUncheckedPauseMax);
  return log == Log::kSame;
}

std::expected<std::pair<BrokerId, LeaderEpoch>, kafka::ErrorCode> PartitionFetcher::locate(const TopicPartition& tp) {
  if (replica_) return std::pair(replica_->id, -1);
  const client::TopicInfo& topic = topics_[tp.topic];
  if (topic.error != kafka::ErrorCode::kNone) return std::unexpected(topic.error);
  const auto found = topic.partitions.find(tp.partition);
  if (found == topic.partitions.end()) return std::unexpected(kafka::ErrorCode::kUnknownTopicOrPartition);
  const client::PartitionInfo& partition = found->second;
  if (partition.leader < 0) return std::unexpected(kafka::ErrorCode::kLeaderNotAvailable);
  const bool outdated = partition.leader_epoch >= 0 && partition.leader_epoch < fetched_epoch(tp);
  if (outdated) return std::unexpected(kafka::ErrorCode::kFencedLeaderEpoch);
  return std::pair(partition.leader, partition.leader_epoch);
}

// Client::send_each() would keep retrying a broker that is down, although its partitions have new leaders.
std::shared_ptr<PartitionFetcher::Round> PartitionFetcher::send(std::vector<FetchTarget> targets, size_t total_bytes) {
  client::KafkaClient& kafka_client = client_.calls().client();
  const auto round = std::make_shared<Round>();
  round->targets = std::move(targets);
  round->sent = client_.now().mono;
  std::map<BrokerId, client::BrokerFetch> fetches;
  for (const FetchTarget& target : round->targets) {
    FetchOutcome& outcome = round->outcomes.emplace_back();
    outcome.chunk = {target.tp, {}, target.offset, target.offset, read_committed_, {}};
    const auto located = locate(target.tp);
    if (!located) {
      outcome.error = located.error();
      continue;
    }
    const auto [broker, epoch] = *located;
    const kafka::Uuid id = topics_[target.tp.topic].id;
    const LeaderEpoch earlier = fetched_epoch(target.tp);
    const bool by_id = !id.is_zero() && client::BrokerFetch::takes_topic_ids(kafka_client, broker);
    // The check of a new leader's epoch needs the real offset.
    const bool checks = !by_id && recreation_checks_[target.tp].is_due(target.offset, round->sent) && earlier >= epoch;
    const RequestedPartition requested{round->outcomes.size() - 1, epoch, earlier < epoch ? earlier : -1, checks};
    round->requests[broker].partitions.emplace(target.tp, requested);
    fetches[broker].add(target.tp, id,
                        {.current_leader_epoch = epoch,
                         .fetch_offset = target.offset - (checks ? 1 : 0),
                         .last_fetched_epoch = requested.earlier_epoch,
                         .partition_max_bytes = target.max_bytes});
  }

  const int64_t timeout_ms =
      std::min<int64_t>(kafka_client.config().request_timeout_ms, client_.api_timeout() / ms(1)) +
      (replica_ ? replica_->max_wait_ms : 0);
  for (auto& [broker, fetch] : fetches) {
    kafka::FetchRequest& request = fetch.request;
    request.replica_id = replica_ ? kDebuggingConsumer : -1;
    request.min_bytes = replica_ ? 1 : 0;
    request.max_wait_ms = replica_ ? replica_->max_wait_ms : kRemoteReadWaitMs;
    request.max_bytes = static_cast<int32_t>(std::clamp<size_t>(total_bytes / fetches.size(), 1, INT32_MAX));
    request.isolation_level = read_committed_ ? 1 : 0;
    auto store = [round, &pending = round->requests[broker],
                  &executor = kafka_client.executor()](Result<kafka::FetchResponse> response) {
      pending.response = std::move(response);
      pending.took = executor.now().mono - round->sent;
      if (pending.on_response) pending.on_response(true);
    };
    std::move(fetch).send(kafka_client, broker, static_cast<int32_t>(std::min<int64_t>(timeout_ms, INT32_MAX)),
                          std::move(store));
  }
  return round;
}

AdminResult<void> PartitionFetcher::read_response(Round& round, BrokerId broker) {
  const Round::Request& request = round.requests.at(broker);
  const kafka::FetchResponse& response = request.response->value();
  size_t first = round.targets.size();
  for (const RequestedPartition& requested : request.partitions | std::views::values) {
    first = std::min(first, requested.index);
    // A throttled response has no partitions (KIP-219).
    if (response.throttle_time_ms > 0) round.outcomes[requested.index].error = kafka::ErrorCode::kNone;
  }
  // A slow empty response may be a read from tiered storage that timed out.
  const bool prompt = response.throttle_time_ms == 0 && request.took < ms(kRemoteReadWaitMs / 2);
  for (const auto& topic : response.responses) {
    for (const auto& data : topic.partitions) {
      const auto found = request.partitions.find({topic.topic, data.partition_index});
      if (found == request.partitions.end()) continue;
      const auto& [tp, requested] = *found;
      FetchOutcome& outcome = round.outcomes[requested.index];
      bool confirmed = false;
      if (requested.earlier_epoch >= 0) {
        KZ_TRY(confirmed, only_confirms_epoch(data, round.targets[requested.index]));
      }
      outcome.error = kafka::ErrorCode::kNone;
      KZ_TRY(const bool usable,
             passes_recreation_check(tp, requested.checks_recreation, round.sent, round.sent + request.took,
                                     data.error_code, data.records.slice().bytes()));
      if (!confirmed && usable) read_fetched_partition(data, prompt && requested.index == first, outcome);
      // A throttled read may return nothing without a check, not even the end of the log.
      if (confirmed || outcome.end >= 0) fetched_epochs_[tp] = requested.epoch;
    }
  }
  return {};
}

Task<AdminResult<std::vector<FetchOutcome>>> PartitionFetcher::receive(std::shared_ptr<Round> round) {
  client::KafkaClient& kafka_client = client_.calls().client();
  int32_t throttle_ms = 0;
  for (auto& entry : round->requests) {
    Round::Request& request = entry.second;
    if (!request.response) {
      const auto wait = kafka_client.begin_wait("records from " + request.partitions.begin()->first.text());
      const auto gave_up = std::make_shared<std::optional<client::Stall>>();
      wait->node = entry.first;
      if (replica_) wait->since = wait->since + ms(replica_->max_wait_ms);  // the broker is asked to wait
      wait->give_up = [gave_up, &kafka_client, broker = entry.first](const client::Stall& stall) {
        *gave_up = stall;
        kafka_client.connections().disconnect(broker);
      };
      Future<bool> responded;
      request.on_response = responded.callback();
      co_await responded;
      if (*gave_up) {
        co_return std::unexpected(AdminError::of(kafka::ErrorCode::kRequestTimedOut)
                                      .explained(kafka_client.config(), **gave_up, (*gave_up)->failure_text()));
      }
    }
    if (!*request.response) {
      if (request.response->error().code != Errc::kUnsupportedVersion) continue;
      co_return std::unexpected(AdminError::unsupported_api(kafka::FetchRequest::kName, ""));
    }
    throttle_ms = std::max(throttle_ms, request.response->value().throttle_time_ms);
    KZ_CO_RETURN_IF_ERROR(read_response(*round, entry.first));
  }

  size_t fetched_bytes = 0;
  for (const FetchOutcome& outcome : round->outcomes) fetched_bytes += outcome.chunk.records.size();
  for (FetchOutcome& outcome : round->outcomes) {
    if (kafka::error_retriable(outcome.error)) invalidate(outcome.chunk.tp.topic);
    // A partition whose records have to wait would keep the whole response in memory.
    if (outcome.chunk.records.size() < fetched_bytes / 4) outcome.chunk.records = outcome.chunk.records.detach();
  }
  if (throttle_ms > 0) {
    Retries throttled(client_, client_.api_timeout(), true);
    throttled.allow("records", kafka::ErrorCode::kThrottlingQuotaExceeded);
    co_await client_.sleep(std::min(ms(throttle_ms), client_.api_timeout()));
  }
  co_return std::move(round->outcomes);
}

void PartitionFetcher::read_ahead(std::vector<FetchTarget> targets, size_t total_bytes) {
  size_t held_bytes = 0;
  for (const FetchOutcome& outcome : outcomes_ahead_ | std::views::values) held_bytes += outcome.chunk.records.size();
  if (round_ahead_ || !stale_.empty() || held_bytes > total_bytes / 2 || targets.empty()) return;
  round_ahead_ = send(std::move(targets), total_bytes - held_bytes);
}

Task<AdminResult<std::vector<FetchOutcome>>> PartitionFetcher::fetch(std::vector<FetchTarget> targets,
                                                                     size_t total_bytes) {
  // Whatever has failed ahead is fetched again when it is needed.
  if (round_ahead_) {
    KZ_CO_TRY(std::vector<FetchOutcome> ahead, co_await receive(std::move(round_ahead_)));
    for (FetchOutcome& outcome : ahead) {
      const TopicPartition tp = outcome.chunk.tp;
      if (outcome.chunk.next > outcome.chunk.from) outcomes_ahead_[tp] = std::move(outcome);
    }
  }
  std::vector<FetchOutcome> outcomes;
  std::vector<size_t> missing;
  for (const FetchTarget& target : targets) {
    const auto ahead = outcomes_ahead_.extract(target.tp);
    if (ahead && ahead.mapped().chunk.from == target.offset) {
      outcomes.push_back(std::move(ahead.mapped()));
      continue;
    }
    missing.push_back(outcomes.size());
    outcomes.push_back({kafka::ErrorCode::kNone, {target.tp, {}, target.offset, target.offset, read_committed_, {}}});
  }
  if (missing.empty() || missing.front() > 0) co_return std::move(outcomes);

  if (!stale_.empty()) {
    KZ_CO_RETURN_IF_ERROR(co_await refresh());
  }
  std::vector<FetchTarget> sent;
  for (const size_t i : missing) sent.push_back(std::move(targets[i]));
  const TimePoint began = client_.now().mono;
  std::shared_ptr<Round> round = send(std::move(sent), total_bytes);
  KZ_CO_TRY(std::vector<FetchOutcome> received, co_await receive(std::move(round)));
  round_trip_time_ = client_.now().mono - began;
  for (size_t i = 0; i < missing.size(); ++i) outcomes[missing[i]] = std::move(received[i]);
  co_return std::move(outcomes);
}

}  // namespace kz::admin
