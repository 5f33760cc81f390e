// Handles OffsetForLeaderEpoch, which returns the end offset of a leader epoch so that clients can detect truncation.
// Source: ReplicaManager.lastOffsetForLeaderEpoch, Partition.lastOffsetForLeaderEpoch @ 3.4.0; KIP-101, KIP-320.
#include "core/kafka/message/offset_for_leader_epoch.h"

#include <utility>

#include "core/broker/api/handlers.h"
#include "core/broker/controller/controller.h"
#include "core/kafka/log_end.h"

namespace kz::broker {
namespace {

KafkaResult<void> find_epoch_end(const ReplicaManager& replicas, const std::string& topic,
                                 const kafka::OffsetForLeaderEpochRequest::OffsetForLeaderPartition& requested,
                                 kafka::OffsetForLeaderEpochResponse::EpochEndOffset& out) {
  // kLogEndQuery is an extension of kz. It asks any replica, not only the leader, where its log ends.
  if (requested.leader_epoch == kafka::kLogEndQuery) {
    KZ_TRY(const kafka::LogEnd end, replicas.log_end(topic, requested.partition));
    out.leader_epoch = end.epoch;
    out.end_offset = end.offset;
    for (const auto& [epoch, start] : end.epoch_starts) out.epoch_starts.push_back({epoch, start});
    out.complete_epoch = end.completeness.encode();
    out.other_topic = end.other_topic;
    out.has_gap = end.has_gap;
    out.log_missing = end.missing;
    out.log_lost = end.lost;
    return {};
  }

  KZ_TRY(const auto partition, replicas.find_or_error(topic, requested.partition));
  KZ_TRY(const EpochEnd end, partition->end_offset_for_epoch(requested.current_leader_epoch, requested.leader_epoch));
  out.leader_epoch = end.epoch;
  out.end_offset = end.end_offset;
  return {};
}

}  // namespace

void handle(const Services& services, RequestContext& context, kafka::OffsetForLeaderEpochRequest&& request) {
  kafka::OffsetForLeaderEpochResponse response;
  for (auto& topic : request.topics) {
    auto& out = response.topics.emplace_back();
    for (const auto& requested : topic.partitions) {
      auto& p = out.partitions.emplace_back();
      p.partition = requested.partition;
      const auto found = find_epoch_end(services.broker.replicas(), topic.topic, requested, p);
      if (!found) p.error_code = found.error();
      if (requested.leader_epoch == kafka::kLogEndQuery && services.controller != nullptr)
        p.election_wait_ms = services.controller->election_wait_ms({topic.topic, p.partition}, context.now());
    }
    out.topic = std::move(topic.topic);
  }
  context.respond(response);
}

}  // namespace kz::broker
