// Checks that all replicas of a partition hold the same records, by fetching from each replica and comparing the
// offsets and checksums of the batches. Source: ReplicaVerificationTool.scala @ 3.4.0.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/admin/client.h"
#include "core/admin/topics.h"
#include "core/base/ids.h"
#include "core/base/topic_partition.h"
#include "core/bytes/slab.h"

namespace kz::admin {

// One replica's response to a fetch.
struct FetchedReplica {
  Offset high_watermark = -1;
  Slice records;
};
struct ReplicaComparison {
  std::vector<std::string> problems;  // in the wording of Apache's tool
  bool misaligned = false;            // the batch boundaries differ, so the comparison cannot continue
  Offset next = 0;                    // the first offset that has not been compared
  int64_t lag = 0;                    // from `next` to the largest high watermark
};
// Compares the batches from offset `from` that are below the high watermark of every replica.
ReplicaComparison compare_replicas(const TopicPartition& tp, Offset from,
                                   const std::map<BrokerId, FetchedReplica>& replicas);

struct VerifiedPartition {
  Offset next = 0;                    // the first offset that has not been compared
  std::optional<int64_t> lag;         // nullopt if no replica responded or the replicas cannot be compared
  std::vector<std::string> problems;  // accumulate until the caller clears them
};

// The state of a verification between its rounds.
struct ReplicaVerification {
  std::map<std::string, kafka::Uuid> topic_ids;
  std::map<BrokerId, std::vector<TopicPartition>> replicas;  // the partitions on each broker
  std::map<TopicPartition, VerifiedPartition> partitions;
  std::map<BrokerId, std::string> unreachable;  // why these brokers did not respond in the last round
  bool misaligned = false;                      // see ReplicaComparison; no further round is possible
};

struct StartVerificationOptions {
  Topics topics{};         // metadata from select_topics()
  int64_t timestamp = -1;  // where to start; see ListOffsetsOptions
};
Task<AdminResult<ReplicaVerification>> start_replica_verification(Client& client, StartVerificationOptions options);

struct VerifyRoundOptions {
  ReplicaVerification state{};
  int32_t fetch_bytes = 1 << 20;  // per partition
  int32_t max_wait_ms = 1000;
};
// Fetches once from every broker, compares the replicas and returns the updated state. A partition does not advance
// while any of its brokers is unreachable.
Task<ReplicaVerification> verify_next_batches(Client& client, VerifyRoundOptions options);

}  // namespace kz::admin
