#include "core/broker/txn/marker_sender.h"

#include <algorithm>
#include <utility>

#include "core/base/planted_bugs.h"
#include "core/kafka/internal_topics.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

constexpr int kOffsetsTopicTriesMax = 40;  // half a minute

enum class MarkerFate : uint8_t { kMarked, kAgain, kFenced };

MarkerFate fate_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::kNone:
    // Another end of this producer's transaction stands there already, with a later epoch.
    case ErrorCode::kInvalidProducerEpoch:
    // The partition cannot hold a transaction's records.
    case ErrorCode::kUnsupportedForMessageFormat:
    case ErrorCode::kUnsupportedVersion:
      return MarkerFate::kMarked;
    case ErrorCode::kTransactionCoordinatorFenced:
      return MarkerFate::kFenced;
    default:
      return MarkerFate::kAgain;
  }
}

}  // namespace

MarkerSender::MarkerSender(Host host, ReplicaManager& replicas, Executor& executor)
    : host_(std::move(host)),
      replicas_(replicas),
      executor_(executor),
      log_("kafka.coordinator.transaction.TransactionMarkerChannelManager",
           fmt::format("Transaction Marker Channel Manager {}", replicas.self())) {}

void MarkerSender::send(TxnEnd end, TenurePtr tenure, Caller from, Marked marked) {
  auto job = std::make_shared<const Job>(Job{end.producer, end.committed, std::move(tenure), std::move(marked)});
  if (planted_bugs.skip_marker && end.partitions.size() > 1) {
    job->marked({end.partitions.back()}, from);
    end.partitions.pop_back();
  }
  route({std::move(job), std::move(end.partitions)}, from);
}

void MarkerSender::route(Part part, Caller from) {
  if (part.job->tenure->over) return;
  const MetadataImagePtr image = replicas_.image();
  // A broker that has just started may not know the topics yet; once it knows this one it knows all.
  const bool complete = image->topic(kafka::kTransactionsTopic) != nullptr;
  std::vector<TopicPartition> gone;
  std::vector<TopicPartition> nowhere;
  std::map<BrokerId, std::vector<TopicPartition>> by_leader;
  for (TopicPartition& tp : part.partitions) {
    const PartitionInfo* info = image->partition(tp.topic, tp.partition);
    if (info == nullptr || info->replicas.empty()) {
      // The one topic that enters a transaction before this broker has heard of it: it is made on first use.
      const bool awaited = tp.topic == kafka::kOffsetsTopic && part.tries < kOffsetsTopicTriesMax;
      (complete && !awaited ? gone : nowhere).push_back(std::move(tp));
    } else if (info->leader != replicas_.self() && (image->broker(info->leader) == nullptr || !host_.ask)) {
      nowhere.push_back(std::move(tp));
    } else {
      by_leader[info->leader].push_back(std::move(tp));
    }
  }
  if (!nowhere.empty()) again({part.job, std::move(nowhere), part.tries});
  if (!gone.empty()) {
    log_.info("{} partitions of an ended transaction of producer {} do not exist any more, such as {}", gone.size(),
              part.job->producer.id, gone.front().text());
    part.job->marked(gone, from);
  }
  for (auto& [leader, partitions] : by_leader) {
    Part one{part.job, std::move(partitions), part.tries};
    if (leader != replicas_.self()) {
      executor_.post([this, broker = leader, one = std::move(one), w = std::weak_ptr<int>(alive_)]() mutable {
        if (w.expired()) return;
        queues_[broker].waiting.push_back(std::move(one));
        ask_next(broker);
      });
      continue;
    }
    std::vector<Part> own;
    own.push_back(std::move(one));
    const auto begin = [&](auto written) { host_.write(request_of(own), from, std::move(written)); };
    begin_then<kafka::WriteTxnMarkersResponse>(
        from, executor_, alive_, begin, [this, parts = own](const kafka::WriteTxnMarkersResponse& response, Caller at) {
          answered(parts, response, at);
        });
  }
}

void MarkerSender::ask_next(BrokerId broker) {
  Queue& queue = queues_[broker];
  if (queue.asking || queue.waiting.empty()) return;
  queue.asking = true;
  std::vector<Part> parts = std::exchange(queue.waiting, {});
  auto request = request_of(parts);
  host_.ask(broker, std::move(request),
            [this, broker, parts = std::move(parts),
             w = std::weak_ptr<int>(alive_)](const Result<kafka::WriteTxnMarkersResponse>& response) {
              if (w.expired()) return;
              queues_[broker].asking = false;
              // No answer is as one that says nothing: all is to be asked again, of whoever leads by then.
              answered(parts, response ? *response : kafka::WriteTxnMarkersResponse{}, {executor_.now(), &executor_});
              ask_next(broker);
            });
}

void MarkerSender::answered(const std::vector<Part>& parts, const kafka::WriteTxnMarkersResponse& response, Caller at) {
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
    std::vector<TopicPartition> rest;
    bool fenced = false;
    for (const TopicPartition& tp : part.partitions) {
      const auto code = codes.find({part.job->producer.id, tp});
      const MarkerFate fate = code == codes.end() ? MarkerFate::kAgain : fate_of(code->second);
      fenced = fenced || fate == MarkerFate::kFenced;
      (fate == MarkerFate::kMarked ? marked : rest).push_back(tp);
    }
    if (fenced) {
      log_.warn("The end of a transaction of producer {} is refused, because a later coordinator has written to {}",
                part.job->producer.id, rest.front().text());
      continue;
    }
    if (!rest.empty()) again({part.job, std::move(rest), part.tries});
    if (!marked.empty()) part.job->marked(marked, at);
  }
}

void MarkerSender::again(Part part) {
  executor_.post([this, part = std::move(part), w = std::weak_ptr<int>(alive_)]() mutable {
    if (w.expired()) return;
    const Duration pause = ms(std::min<int64_t>(1000, int64_t{10} << std::min(part.tries++, 7)));
    executor_.after(pause, [this, part = std::move(part), w = std::move(w)]() mutable {
      if (!w.expired()) route(std::move(part), {executor_.now(), &executor_});
    });
  });
}

kafka::WriteTxnMarkersRequest MarkerSender::request_of(const std::vector<Part>& parts) {
  kafka::WriteTxnMarkersRequest out;
  out.markers.reserve(parts.size());
  for (const Part& part : parts) {
    auto& marker = out.markers.emplace_back();
    marker.producer_id = part.job->producer.id;
    marker.producer_epoch = part.job->producer.epoch;
    marker.transaction_result = part.job->committed;
    marker.coordinator_epoch = part.job->tenure->epoch;
    for (const TopicPartition& tp : part.partitions) {  // ordered by topic
      if (marker.topics.empty() || marker.topics.back().name != tp.topic) marker.topics.emplace_back().name = tp.topic;
      marker.topics.back().partition_indexes.push_back(tp.partition);
    }
  }
  return out;
}

}  // namespace kz::broker
