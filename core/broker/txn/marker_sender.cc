#include "core/broker/txn/marker_sender.h"

#include <bit>
#include <utility>

#include "core/base/backoff.h"
#include "core/base/planted_bugs.h"
#include "core/kafka/internal_topics.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

constexpr int kOffsetsTopicTriesMax = 40;  // about 30 seconds

enum class MarkerOutcome : uint8_t { kMarked, kRetry, kFenced };

MarkerOutcome marker_outcome(ErrorCode code) {
  switch (code) {
    case ErrorCode::kNone:
    // The partition already has a marker from this producer with a later epoch.
    case ErrorCode::kInvalidProducerEpoch:
    // The partition's message format does not support transactions.
    case ErrorCode::kUnsupportedForMessageFormat:
    case ErrorCode::kUnsupportedVersion:
      return MarkerOutcome::kMarked;
    case ErrorCode::kTransactionCoordinatorFenced:
      return MarkerOutcome::kFenced;
    default:
      return MarkerOutcome::kRetry;
  }
}

}  // namespace

MarkerSender::MarkerSender(Host host, ReplicaManager& replicas, Executor& executor)
    : host_(std::move(host)),
      replicas_(replicas),
      executor_(executor),
      log_("kafka.coordinator.transaction.TransactionMarkerChannelManager",
           fmt::format("Transaction Marker Channel Manager {}", replicas.self())) {}

void MarkerSender::send(TxnEnd end, CoordinatorEpochPtr coordinator_epoch, Caller caller, Marked marked) {
  auto job =
      std::make_shared<const Job>(Job{end.producer, end.committed, std::move(coordinator_epoch), std::move(marked)});
  if (planted_bugs.skip_marker && end.partitions.size() > 1) {
    job->marked({end.partitions.back()}, caller);
    end.partitions.pop_back();
  }
  route({std::move(job), std::move(end.partitions)}, caller);
}

// Sends the markers of `part`, which is some of one transaction's partitions, to their current leaders. It runs for the
// first attempt and for each retry. After a resignation, the next coordinator sends the markers instead.
void MarkerSender::route(Part part, Caller caller) {
  if (part.job->coordinator_epoch->resigned) return;
  const MetadataImagePtr image = replicas_.image();
  // A broker that has just started may have no metadata yet. If it knows this topic, it knows all topics.
  const bool complete = image->topic(kafka::kTransactionsTopic) != nullptr;

  // Sort the partitions by where their marker goes. A deleted partition needs none, and one without a known leader is
  // retried.
  std::vector<TopicPartition> gone;
  std::vector<TopicPartition> leaderless;
  std::map<BrokerId, std::vector<TopicPartition>> by_leader;
  for (TopicPartition& tp : part.partitions) {
    const PartitionInfo* info = image->partition(tp.topic, tp.partition);
    // The image omits a deleted partition and one without replicas, so the second test is only defensive.
    if (info == nullptr || info->replicas.empty()) {
      // __consumer_offsets is created on first use, so it can join a transaction before it appears in our metadata.
      const bool awaited = tp.topic == kafka::kOffsetsTopic && part.tries < kOffsetsTopicTriesMax;
      (complete && !awaited ? gone : leaderless).push_back(std::move(tp));
    } else if (info->leader != replicas_.self() && (image->broker(info->leader) == nullptr || !host_.send_remote)) {
      leaderless.push_back(std::move(tp));
    } else {
      by_leader[info->leader].push_back(std::move(tp));
    }
  }

  if (!leaderless.empty()) retry({part.job, std::move(leaderless), part.tries}, RetryReason::kNoLeader);
  if (!gone.empty()) {
    log_.info("Skipping the transaction markers for {} deleted partitions of producer {} (first: {})", gone.size(),
              part.job->producer.id, gone.front().text());
    part.job->marked(gone, caller);
  }

  // Markers for another broker join its queue. Those for this broker are written directly.
  for (auto& [leader, partitions] : by_leader) {
    Part one{part.job, std::move(partitions), part.tries};
    if (leader != replicas_.self()) {
      executor_.post(lifetime_.guard([this, broker = leader, one = std::move(one)]() mutable {
        queues_[broker].waiting.push_back(std::move(one));
        send_next(broker);
      }));
      continue;
    }
    std::vector<Part> own;
    own.push_back(std::move(one));
    const auto begin = [&](auto written) { host_.write(request_of(own), caller, std::move(written)); };
    // begin_then() starts the write at once. It passes the response on inline if the write completes synchronously, and
    // otherwise on the caller's executor.
    begin_then<kafka::WriteTxnMarkersResponse>(
        caller, lifetime_.token(), begin,
        [this, parts = own](const kafka::WriteTxnMarkersResponse& response, Caller at) {
          handle_response(parts, response, at);
        });
  }
}

void MarkerSender::send_next(BrokerId broker) {
  Queue& queue = queues_[broker];
  if (queue.in_flight || queue.waiting.empty()) return;
  queue.in_flight = true;
  std::vector<Part> parts = std::exchange(queue.waiting, {});
  auto request = request_of(parts);
  host_.send_remote(
      broker, std::move(request),
      lifetime_.guard([this, broker, parts = std::move(parts)](const Result<kafka::WriteTxnMarkersResponse>& response) {
        queues_[broker].in_flight = false;
        // Treat a failed request as an empty response, so that all markers are retried on the current leaders.
        handle_response(parts, response ? *response : kafka::WriteTxnMarkersResponse{}, {executor_.now(), &executor_});
        send_next(broker);
      }));
}

void MarkerSender::handle_response(const std::vector<Part>& parts, const kafka::WriteTxnMarkersResponse& response,
                                   Caller at) {
  std::map<std::pair<int64_t, TopicPartition>, ErrorCode> codes;
  for (const auto& marker : response.markers) {
    for (const auto& topic : marker.topics) {
      for (const auto& p : topic.partitions) {
        codes[{marker.producer_id, {topic.name, p.partition_index}}] = p.error_code;
      }
    }
  }

  for (const Part& part : parts) {
    std::vector<TopicPartition> marked;
    std::vector<TopicPartition> remaining;
    bool fenced = false;
    for (const TopicPartition& tp : part.partitions) {
      const auto code = codes.find({part.job->producer.id, tp});
      const MarkerOutcome outcome = code == codes.end() ? MarkerOutcome::kRetry : marker_outcome(code->second);
      fenced = fenced || outcome == MarkerOutcome::kFenced;
      (outcome == MarkerOutcome::kMarked ? marked : remaining).push_back(tp);
    }

    // A fenced marker is retried too, until this broker learns that it has resigned or has been elected again.
    if (fenced && std::has_single_bit(static_cast<uint32_t>(part.tries) + 1)) {
      log_.warn("The transaction marker of producer {} was rejected because a newer coordinator has written to {}",
                part.job->producer.id, remaining.front().text());
    }
    if (!remaining.empty()) retry({part.job, std::move(remaining), part.tries}, RetryReason::kNotWritten);
    if (!marked.empty()) part.job->marked(marked, at);
  }
}

void MarkerSender::retry(Part part, RetryReason reason) {
  const bool leaderless = reason == RetryReason::kNoLeader;
  if (leaderless) ++awaiting_leader_;
  executor_.post(lifetime_.guard([this, leaderless, part = std::move(part)]() mutable {
    constexpr ExponentialBackoff kBackoff{.initial = ms(10), .max = ms(1000)};
    const Duration pause = kBackoff.delay(part.tries++);
    executor_.after(pause, lifetime_.guard([this, leaderless, part = std::move(part)]() mutable {
      if (leaderless) --awaiting_leader_;
      route(std::move(part), {executor_.now(), &executor_});
    }));
  }));
}

kafka::WriteTxnMarkersRequest MarkerSender::request_of(const std::vector<Part>& parts) {
  kafka::WriteTxnMarkersRequest out;
  out.markers.reserve(parts.size());
  for (const Part& part : parts) {
    auto& marker = out.markers.emplace_back();
    marker.producer_id = part.job->producer.id;
    marker.producer_epoch = part.job->producer.epoch;
    marker.transaction_result = part.job->committed;
    marker.coordinator_epoch = part.job->coordinator_epoch->epoch;
    for (const TopicPartition& tp : part.partitions) {  // ordered by topic
      if (marker.topics.empty() || marker.topics.back().name != tp.topic) marker.topics.emplace_back().name = tp.topic;
      marker.topics.back().partition_indexes.push_back(tp.partition);
    }
  }
  return out;
}

}  // namespace kz::broker
