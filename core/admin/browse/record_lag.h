// The lag of consumer groups in records and in time.
//
// The difference between the end offset and the committed offset also counts transaction markers, aborted records and
// offsets that compaction or retention has removed. These operations read the log at the committed offset to correct
// that. The amount that they read is bounded however many groups there are. Where they cannot read, for example without
// the Read permission on a topic, the lag is the plain difference and is marked as an estimate.
#pragma once
#include <boost/json/value_from.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/admin/group_lag.h"

namespace kz::admin {

// The records after a committed offset are counted if they span at most this many offsets.
inline constexpr int64_t kCountedOffsetsMax = 1000;

struct RecordLag {
  std::optional<int64_t> records{};  // never negative; nullopt if unknown
  bool estimated = false;            // `records` is an upper bound
  // The age of the oldest unconsumed record that was found; 0 if the group has caught up, nullopt if unknown.
  std::optional<int64_t> time_ms{};
};

struct PartitionRecordLag {
  TopicPartition partition{};
  std::optional<Offset> committed{};
  std::optional<Offset> end{};  // nullopt if the partition is offline or was deleted
  RecordLag lag{};              // unknown without `committed` or `end`
  // The first record that the group has not consumed. If the group is stuck, it is stuck on this record.
  std::optional<Offset> next_record{};
  std::optional<size_t> member{};  // an index into GroupDescription::members
};

struct GroupRecordLag {
  std::string group{};
  GroupDescription description{};  // description.exists() is false for an unknown group
  size_t topic_count = 0;
  size_t partition_count = 0;    // all partitions of those topics
  size_t uncommitted_count = 0;  // those without a committed offset, which add nothing to the lag
  RecordLag lag{};               // the sum of the records and the maximum time; see GroupLag::total() for "unknown"
  std::vector<PartitionRecordLag> partitions{};  // sorted; only with LagOptions::with_partitions
};
// {"group", "state", "members", "topics", "partitions", "uncommitted", "lag", "lag_estimated", "lag_ms"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const GroupRecordLag& group);

// A view of one partition of a group.
struct PartitionRecordLagRow {
  const GroupRecordLag& group;
  const PartitionRecordLag& partition;
};
// {"group", "topic", "partition", "current_offset", "log_end_offset", "lag", "lag_estimated", "lag_ms",
// "next_record_offset", "consumer_id", "host", "client_id", "state"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const PartitionRecordLagRow& row);

struct LagOptions {
  GroupSet groups{};
  bool with_partitions = false;
};
// Returns the groups in order of their ids. Fails like fetch_group_lags().
Task<AdminResult<std::vector<GroupRecordLag>>> measure_lag(Client& client, LagOptions options);
// The same for offsets that have been fetched already. `lags` must outlive the task.
Task<std::vector<GroupRecordLag>> measure_fetched_lag(Client& client, const GroupLags& lags, bool with_partitions);

}  // namespace kz::admin
