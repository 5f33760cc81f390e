// The lag of consumer groups in records and in time, as every command and the console show it.
//
// The difference between the end offset and the committed offset also counts transaction markers, aborted records and
// offsets that compaction or retention has removed. These operations read the log at the committed offset to correct
// that. The amount that they read is bounded however many groups there are. Where they cannot read, for example without
// the Read permission on a topic, the lag is the plain difference and is marked as an estimate.
//
// A group's lag covers all partitions of the topics that it is assigned or has offsets for. A partition without a
// committed offset counts from the start of its log. That is an estimate too, because a consumer may start at the end.
#pragma once
#include <boost/json/value_from.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/admin/group_lag.h"
#include "core/client/consumer/record_reader.h"

namespace kz::admin {

// Counts the records that a group has not consumed in one partition. The caller reads the log from `position` on.
struct UnreadRecords {
  UnreadRecords(std::optional<Offset> committed, Offset log_start, Offset log_end);
  // Counts a chunk's records for as long as `wants_more` returns true after each. Returns false if it has not, or if
  // the chunk is corrupt.
  bool count(client::RecordReader& reader, const client::FetchedChunk& chunk, const std::function<bool()>& wants_more);
  // Each offset that has not been read counts as a record.
  int64_t lag() const { return counted + (end - position); }

  Offset position, end;
  int64_t counted = 0;
  size_t counted_bytes = 0;  // of the keys and values
  std::optional<Offset> first_offset;
  int64_t first_timestamp_ms = kafka::kNoTimestamp;
};

struct RecordLag {
  std::optional<int64_t> records{};  // never negative; nullopt if unknown
  bool estimated = false;            // `records` is an upper bound
  // The age of the oldest unconsumed record that was found; 0 if the group has caught up, nullopt if unknown.
  std::optional<int64_t> time_ms{};

  // The number of records, null, or "~1500" for an estimate.
  boost::json::value table_cell() const;
};

struct PartitionRecordLag {
  TopicPartition partition{};
  std::optional<Offset> committed{};
  std::optional<Offset> end{};  // nullopt if the partition is offline or was deleted
  RecordLag lag{};              // unknown without `end`
  // The first record that the group has not consumed. If the group is stuck, it is stuck on this record.
  std::optional<Offset> next_record{};
  // Set instead if an open transaction starts there. A read_committed consumer cannot pass it.
  std::optional<Offset> open_transaction{};
  std::optional<size_t> member{};  // an index into GroupDescription::members
};

struct GroupRecordLag {
  std::string group{};
  GroupDescription description{};  // description.exists() is false for an unknown group
  std::map<std::string, RecordLag> topics{};
  size_t partition_count = 0;    // all partitions of those topics
  size_t uncommitted_count = 0;  // those without a committed offset
  // The sum of the records and the maximum time. Unknown if that of a partition is, or if the group has no partitions.
  RecordLag lag{};
  // Sorted. Without LagOptions::with_partitions, only those on which a member lags.
  std::vector<PartitionRecordLag> partitions{};
};
// {"group", "state", "members", "topics", "partitions", "uncommitted", "lag", "lag_estimated", "lag_ms"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const GroupRecordLag& group);

// A view of one partition of a group.
struct PartitionRecordLagRow {
  const GroupRecordLag& group;
  const PartitionRecordLag& partition;
};
// {"group", "topic", "partition", "current_offset", "log_end_offset", "lag", "lag_estimated", "lag_ms",
// "next_record_offset", "open_transaction_offset", "consumer_id", "host", "client_id", "state"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const PartitionRecordLagRow& row);

struct LagOptions {
  GroupSet groups{};
  bool with_partitions = false;
};
// Returns the groups in order of decreasing lag. Unknown lag comes first, and groups without partitions come last.
// Fails like fetch_group_lags().
Task<AdminResult<std::vector<GroupRecordLag>>> measure_lag(Client& client, LagOptions options);
// The same for offsets that have been fetched already. `lags` must outlive the task.
Task<std::vector<GroupRecordLag>> measure_fetched_lag(Client& client, const GroupLags& lags, bool with_partitions);

}  // namespace kz::admin
