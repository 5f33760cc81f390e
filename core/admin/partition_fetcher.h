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
#include <memory>
#include <optional>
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

  // Sends a round without waiting for it. If the first target of a later fetch() is one of these, that call sends
  // nothing, and the outcomes of the targets that were not read ahead are empty. Does nothing while more than half of
  // `total_bytes` have been read ahead. The fetcher may then still be destroyed on any thread.
  void read_ahead(std::vector<FetchTarget> targets, size_t total_bytes);
  // Reads from this replica instead of the leaders, and waits there for new records. Needs only the topics' IDs.
  void use_replica(BrokerId replica, int32_t max_wait_ms) { replica_ = {replica, max_wait_ms}; }
  // Of the last round that fetch() has sent itself.
  Duration round_trip_time() const { return round_trip_time_; }

 private:
  struct Round;
  struct Replica {
    BrokerId id = -1;
    int32_t max_wait_ms = 0;
  };
  std::shared_ptr<Round> send(std::vector<FetchTarget> targets, size_t total_bytes);
  Task<AdminResult<std::vector<FetchOutcome>>> receive(std::shared_ptr<Round> round);
  AdminResult<void> read_response(Round& round, BrokerId broker);
  Task<AdminResult<void>> refresh();
  // Returns the broker to fetch from, and the leader's epoch.
  std::expected<std::pair<BrokerId, LeaderEpoch>, kafka::ErrorCode> locate(const TopicPartition& tp);
  LeaderEpoch fetched_epoch(const TopicPartition& tp) const;
  AdminResult<bool> passes_recreation_check(const TopicPartition& tp, bool is_check, TimePoint sent, TimePoint received,
                                            kafka::ErrorCode error, Bytes records);

  Client& client_;
  Topics topics_;
  std::set<std::string> stale_;
  std::map<TopicPartition, LeaderEpoch> fetched_epochs_;  // the leader epoch of each partition's last response
  std::map<TopicPartition, client::RecreationCheck> recreation_checks_;  // only where Fetch has no topic ids
  bool read_committed_;
  std::optional<Replica> replica_;
  std::shared_ptr<Round> round_ahead_;
  std::map<TopicPartition, FetchOutcome> outcomes_ahead_;  // each has records
  Duration round_trip_time_{};
};

}  // namespace kz::admin
