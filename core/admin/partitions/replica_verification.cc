#include "core/admin/partitions/replica_verification.h"

#include <algorithm>
#include <utility>

#include "core/admin/cluster.h"
#include "core/admin/partition_fetcher.h"
#include "core/admin/records.h"
#include "core/admin/run_all.h"
#include "core/base/saturating_add.h"
#include "core/kafka/record/batch.h"

namespace kz::admin {
namespace {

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

using FetchedReplicas = std::map<TopicPartition, std::map<BrokerId, FetchedReplica>>;

// Returns why the broker has not responded, or "".
Task<std::string> fetch_replicas(Client& client, const VerifyRoundOptions& options, BrokerId broker,
                                 FetchedReplicas& fetched) {
  Topics topics;
  std::vector<FetchTarget> targets;
  for (const TopicPartition& tp : options.state.replicas.at(broker)) {
    topics[tp.topic].id = options.state.topic_ids.at(tp.topic);
    targets.push_back({tp, options.state.partitions.at(tp).next, options.fetch_bytes});
    fetched[tp][broker];  // a replica without a response is treated as empty
  }
  if (!client.brokers().contains(broker)) co_return "it is not registered";
  PartitionFetcher fetcher(client, std::move(topics), false);
  fetcher.use_replica(broker, options.max_wait_ms);
  const client::Wait wait{"records", client.now().mono, broker};
  // A single lost connection is no outage.
  for (int attempt = 0; attempt < 2; ++attempt) {
    const auto outcomes = co_await fetcher.fetch(targets, SIZE_MAX);
    if (!outcomes) co_return outcomes.error().message;
    if (outcomes->front().error == kafka::ErrorCode::kNetworkException) continue;
    for (const FetchOutcome& outcome : *outcomes)
      fetched[outcome.chunk.tp][broker] = {outcome.end, outcome.chunk.records};
    co_return "";
  }
  const std::string cause = client.calls().client().explain(wait).cause;
  co_return cause.empty() ? "the connection was lost" : cause;
}

void compare_fetched_replicas(const FetchedReplicas& fetched, ReplicaVerification& state) {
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
  (void)co_await describe_cluster(client);  // updates the addresses; if it fails, so do the fetches
  FetchedReplicas fetched;
  std::vector<Task<std::string>> fetches;
  for (const auto& entry : state.replicas) fetches.push_back(fetch_replicas(client, options, entry.first, fetched));
  const std::vector<std::string> causes = co_await run_all(client, std::move(fetches));
  state.unreachable.clear();
  for (size_t i = 0; const auto& entry : state.replicas) {
    if (const std::string& cause = causes[i++]; !cause.empty()) state.unreachable.emplace(entry.first, cause);
  }
  compare_fetched_replicas(fetched, state);
  // The partitions of an unreachable broker do not advance, so the other brokers would return the same data
  // immediately. Back off to avoid a busy loop.
  if (!state.unreachable.empty()) co_await client.sleep(kUnreachableBrokerBackoff);
  co_return std::move(state);
}

}  // namespace kz::admin
