// PartitionFetcher sends one round of Fetch requests to the leaders of some partitions. It does not retry: the caller
// decides what to fetch again, and the next round then uses fresh metadata. The requests are not long polls, which
// would delay other requests on the same connections.
//
// An offset names another record after an unclean election, and in a topic that has been created again. The requests
// therefore carry the topic ID (KIP-516) and the leader epochs (KIP-320), if the broker supports them. Without ids, see
// RecreationCheck.
// Owned by the Client's executor and not thread-safe.
#pragma once
#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/admin/client.h"
#include "core/admin/topics.h"
#include "core/client/consumer/record_reader.h"
#include "core/client/consumer/recreation_check.h"

namespace kz::admin {

// The largest uncompressed record batch that is decoded. It bounds the memory that a compression bomb can take.
inline constexpr size_t kUncompressedBatchBytesMax = size_t{128} << 20;

// Returns the error with a message that names the partition.
AdminError read_error(const TopicPartition& tp, AdminError error);

struct FetchTarget {
  TopicPartition tp{};
  Offset offset = 0;
  int32_t max_bytes = 0;
};

struct FetchOutcome {
  kafka::ErrorCode error = kafka::ErrorCode::kNetworkException;
  // No offset in [chunk.from, chunk.next) has a record outside of the chunk. The range is empty if the log ends at the
  // fetch offset, or if the next batch did not fit. It always fits for the first target of each leader.
  client::FetchedChunk chunk{};
  Offset end = -1;   // the high watermark, or the last stable offset with read_committed
  int64_t held = 0;  // the offsets from `end` to the high watermark
};

class PartitionFetcher {
 public:
  // `metadata` has the topics of all later targets.
  PartitionFetcher(Client& client, Topics metadata, bool read_committed)
      : client_(client), topics_(std::move(metadata)), read_committed_(read_committed) {}

  // Returns one outcome per target, in the same order. A partition may occur only once. The responses have about
  // `total_bytes` together. Fails if the metadata cannot be refreshed, if a topic has been created again, or if a log
  // has been truncated below a target's offset since the previous fetch.
  Task<AdminResult<std::vector<FetchOutcome>>> fetch(std::vector<FetchTarget> targets, size_t total_bytes);
  // Makes the next round refresh the topic's metadata first.
  void invalidate(const std::string& topic) { stale_.insert(topic); }
  const Topics& metadata() const { return topics_; }

 private:
  Task<AdminResult<void>> refresh();
  // Returns the metadata of a partition that can be fetched.
  std::expected<const client::PartitionInfo*, kafka::ErrorCode> locate(const TopicPartition& tp);
  LeaderEpoch fetched_epoch(const TopicPartition& tp) const;
  bool fetches_by_id(const std::string& topic, BrokerId leader);
  AdminResult<bool> passes_recreation_check(const TopicPartition& tp, bool is_check, TimePoint sent,
                                            kafka::ErrorCode error, Bytes records);

  Client& client_;
  Topics topics_;
  std::set<std::string> stale_;
  std::map<TopicPartition, LeaderEpoch> fetched_epochs_;  // the leader epoch of each partition's last response
  std::map<TopicPartition, client::RecreationCheck> recreation_checks_;  // only where Fetch has no topic ids
  bool read_committed_;
};

}  // namespace kz::admin
