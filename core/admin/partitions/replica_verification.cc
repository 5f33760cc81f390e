#include "core/admin/partitions/replica_verification.h"

#include <algorithm>
#include <utility>

#include "core/admin/cluster.h"
#include "core/admin/records.h"
#include "core/base/saturating_add.h"
#include "core/kafka/message/fetch.h"
#include "core/kafka/record/batch.h"

namespace kz::admin {
namespace {

// Request.DebuggingConsumerId: the replica id that may fetch from followers.
constexpr int32_t kDebuggingConsumer = -2;
constexpr Duration kUnreachableBrokerBackoff = ms(200);

struct ComparedBatch {
  BrokerId broker = -1;
  Offset last = 0, next = 0;
  uint32_t checksum = 0;
};
ComparedBatch summarize_batch(BrokerId broker, Bytes bytes) {
  const kafka::BatchView batch(bytes);
  if (batch.magic() >= 2) return {broker, batch.last_offset(), saturating_add(batch.last_offset(), 1), batch.crc()};
  // In message formats v0 and v1, the offset of an entry is that of its last record.
  return {broker, batch.base_offset(), batch.offset_at(1), kafka::detail::load_be<uint32_t>(bytes.data() + 12)};
}

AnyRequest verification_fetch(const VerifyRoundOptions& options, const std::vector<TopicPartition>& partitions) {
  kafka::FetchRequest request;
  request.max_wait_ms = options.max_wait_ms;
  request.min_bytes = 1;
  for (const TopicPartition& tp : partitions) {
    auto& topic = topic_entry(request.topics, tp.topic);
    topic.topic_id = options.state.topic_ids.at(tp.topic);
    auto& p = topic.partitions.emplace_back();
    p.partition = tp.partition;
    p.fetch_offset = options.state.partitions.at(tp).next;
    p.partition_max_bytes = options.fetch_bytes;
  }
  return AnyRequest::of<kafka::FetchRequest, kafka::FetchResponse>([fetch = std::move(request)](int16_t version) {
    kafka::FetchRequest out = fetch;
    out.set_replica_id(kDebuggingConsumer, version);
    return out;
  });
}

void compare_fetch_responses(const BrokerResponses<kafka::FetchResponse>& responses, ReplicaVerification& state) {
  std::map<TopicPartition, std::map<BrokerId, FetchedReplica>> fetched;
  for (const auto& [broker, partitions] : state.replicas) {  // a replica without a response is treated as empty
    for (const TopicPartition& tp : partitions) fetched[tp][broker];
  }
  std::map<kafka::Uuid, std::string> names;
  for (const auto& [name, id] : state.topic_ids) names[id] = name;
  for (const auto& [broker, response] : responses) {
    if (!response) continue;
    for (const auto& t : response->body.responses) {
      const std::string& name = t.topic.empty() ? names[t.topic_id] : t.topic;
      for (const auto& p : t.partitions) {
        if (p.error_code != kafka::ErrorCode::kNone) continue;
        fetched[{name, p.partition_index}][broker] = {p.high_watermark, p.records.slice()};
      }
    }
  }
  for (const auto& [tp, replicas] : fetched) {
    VerifiedPartition& partition = state.partitions[tp];
    const ReplicaComparison result = compare_replicas(tp, partition.next, replicas);
    partition.problems.insert(partition.problems.end(), result.problems.begin(), result.problems.end());
    partition.lag = result.misaligned || result.lag < 0 ? std::nullopt : std::optional(result.lag);
    state.misaligned = result.misaligned;
    if (result.misaligned) return;
    partition.next = result.next;
  }
}

}  // namespace

ReplicaComparison compare_replicas(const TopicPartition& tp, Offset from,
                                   const std::map<BrokerId, FetchedReplica>& replicas) {
  ReplicaComparison out;
  out.next = from;
  Offset end = -1;
  std::vector<std::pair<BrokerId, kafka::BatchIterator>> batches;
  for (const auto& [broker, replica] : replicas) {
    batches.emplace_back(broker, kafka::BatchIterator(replica.records.bytes()));
    end = std::max(end, replica.high_watermark);
  }
  for (bool all = !batches.empty(); all;) {
    std::optional<ComparedBatch> first;
    for (auto& [broker, rest] : batches) {
      const auto bytes = rest.next();
      const ComparedBatch batch = bytes ? summarize_batch(broker, *bytes) : ComparedBatch{};
      if (!bytes || batch.last >= replicas.at(broker).high_watermark) {
        all = false;  // this replica does not have the batch yet
      } else if (!first) {
        first = batch;
      } else if (first->last != batch.last) {
        out.problems.push_back("partition " + tp.text() + ": replica " + std::to_string(first->broker) + "'s offset " +
                               std::to_string(first->last) + " doesn't match replica " + std::to_string(broker) +
                               "'s offset " + std::to_string(batch.last));
        out.misaligned = true;
        return out;
      } else if (first->checksum != batch.checksum) {
        out.problems.push_back("partition " + tp.text() + " has unmatched checksum at offset " +
                               std::to_string(batch.last) + "; replica " + std::to_string(first->broker) +
                               "'s checksum " + std::to_string(first->checksum) + "; replica " +
                               std::to_string(broker) + "'s checksum " + std::to_string(batch.checksum));
      }
    }
    if (all) out.next = first->next;
  }
  out.lag = end - out.next;
  return out;
}

Task<AdminResult<ReplicaVerification>> start_replica_verification(Client& client, StartVerificationOptions options) {
  ReplicaVerification state;
  ListOffsetsOptions start;
  for (const auto& [name, topic] : options.topics) {
    state.topic_ids[name] = topic.id;
    for (const auto& [index, p] : topic.partitions) {
      const TopicPartition tp{name, index};
      start.partitions.push_back(tp);
      state.partitions[tp];
      for (const BrokerId id : p.replicas) state.replicas[id].push_back(tp);
    }
  }
  start.timestamp = options.timestamp;
  start.metadata = std::move(options.topics);
  const ByPartition<int64_t> offsets = co_await list_offsets(client, std::move(start));
  for (const auto& [tp, offset] : offsets) {
    if (!offset) co_return std::unexpected(offset.error());
    state.partitions[tp].next = std::max<Offset>(*offset, 0);
  }
  co_return std::move(state);
}

Task<ReplicaVerification> verify_next_batches(Client& client, VerifyRoundOptions options) {
  ReplicaVerification& state = options.state;
  const auto cluster = co_await describe_cluster(client);
  std::map<BrokerId, AnyRequest> requests;
  for (const auto& [broker, partitions] : state.replicas) {
    if (!cluster || std::ranges::count(cluster->nodes, broker, &client::ClusterNode::id) == 0) continue;
    requests.emplace(broker, verification_fetch(options, partitions));
  }
  const auto responses = co_await client.send_each<kafka::FetchResponse>("fetch", 4, std::move(requests));
  state.unreachable.clear();
  for (const auto& entry : state.replicas) {
    const auto response = responses.find(entry.first);
    if (response == responses.end() || !response->second) state.unreachable.insert(entry.first);
  }
  compare_fetch_responses(responses, state);
  // The partitions of an unreachable broker do not advance, so the other brokers would return the same data
  // immediately. Back off to avoid a busy loop.
  if (!state.unreachable.empty()) co_await client.sleep(kUnreachableBrokerBackoff);
  co_return std::move(state);
}

}  // namespace kz::admin
