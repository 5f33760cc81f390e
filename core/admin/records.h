// Admin operations on the records in partitions: looking up offsets.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/admin/client.h"
#include "core/admin/leaders.h"
#include "core/admin/topics.h"

namespace kz::admin {

// The special timestamps of ListOffsets. Source: ListOffsetsRequest.java.
namespace offset_spec {
inline constexpr int64_t kLatest = -1;
inline constexpr int64_t kEarliest = -2;
inline constexpr int64_t kMaxTimestamp = -3;           // KIP-734
inline constexpr int64_t kEarliestLocal = -4;          // KIP-405
inline constexpr int64_t kLatestTiered = -5;           // KIP-1005
inline constexpr int64_t kEarliestPendingUpload = -6;  // KIP-1023
}  // namespace offset_spec

struct ListOffsetsOptions {
  std::vector<TopicPartition> partitions{};
  int64_t timestamp = offset_spec::kLatest;  // milliseconds since the epoch, or an offset_spec constant
  Topics metadata{};                         // optional; recent metadata saves a request
  bool read_committed = false;               // the log ends at the last stable offset (KIP-98)
  int32_t replica_id = -1;  // -2, the debugging replica, also sees the records above the high watermark
};
// Returns for each partition the offset of the first record at or after the timestamp, -1 if there is no such record,
// or an error.
Task<ByPartition<int64_t>> list_offsets(Client& client, ListOffsetsOptions options);

struct PartitionOffset {
  int32_t partition = 0;
  BrokerId leader = client::kNoNode;
  int64_t offset = -1;                        // -1 if no record matches
  std::shared_ptr<const AdminError> error{};  // null on success
};
using TopicOffsets = std::map<std::string, std::vector<PartitionOffset>>;  // each sorted by partition
// Like list_offsets(), with a result that is compact enough for all partitions of a large cluster.
Task<TopicOffsets> list_topic_offsets(Client& client, ListOffsetsOptions options);

// For each partition, the offset before which records are deleted. -1 means the high watermark.
using DeleteRecordsOffsets = std::map<TopicPartition, int64_t>;
// The reason for which a broker rejects a deletion with POLICY_VIOLATION, and the remedy.
std::string compacted_topic_text(const std::string& topic);
// Fails if a partition does not exist, its topic is only compacted, or an offset is out of range. DeleteRecords has no
// validate-only mode, so this checks on the client.
Task<AdminResult<void>> validate_delete_records(Client& client, DeleteRecordsOffsets offsets);
// Advances the log start offsets (KIP-107). Returns the new low watermark or an error for each partition.
Task<ByPartition<int64_t>> delete_records(Client& client, DeleteRecordsOffsets offsets);

}  // namespace kz::admin
