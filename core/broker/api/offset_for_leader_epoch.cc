// Handles OffsetForLeaderEpoch, which returns the end offset of a leader epoch so that clients can detect truncation.
// Source: ReplicaManager.lastOffsetForLeaderEpoch, Partition.lastOffsetForLeaderEpoch @ 3.4.0; KIP-101, KIP-320.
#include "core/kafka/message/offset_for_leader_epoch.h"

#include <utility>

#include "core/broker/api/handlers.h"
#include "core/kafka/log_end.h"

namespace kz::broker {
namespace {

KafkaResult<EpochEnd> find_epoch_end(const ReplicaManager& replicas, const std::string& topic,
                                     const kafka::OffsetForLeaderEpochRequest::OffsetForLeaderPartition& requested) {
  if (requested.leader_epoch == kafka::kLogEndQuery) {
    KZ_TRY(const kafka::LogEnd end, replicas.log_end(topic, requested.partition));
    return EpochEnd{end.epoch, end.offset};
  }
  KZ_TRY(const auto partition, replicas.find_or_error(topic, requested.partition));
  return partition->end_offset_for_epoch(requested.current_leader_epoch, requested.leader_epoch);
}

}  // namespace

void handle(const Services& services, RequestContext& context, kafka::OffsetForLeaderEpochRequest&& request) {
  kafka::OffsetForLeaderEpochResponse response;
  for (auto& topic : request.topics) {
    auto& out = response.topics.emplace_back();
    for (const auto& requested : topic.partitions) {
      auto& p = out.partitions.emplace_back();
      p.partition = requested.partition;
      const auto end = find_epoch_end(services.broker.replicas(), topic.topic, requested);
      if (!end) {
        p.error_code = end.error();
        continue;
      }
      p.leader_epoch = end->epoch;
      p.end_offset = end->end_offset;
    }
    out.topic = std::move(topic.topic);
  }
  context.respond(response);
}

}  // namespace kz::broker
