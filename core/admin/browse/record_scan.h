// RecordScan reads the records of a topic in either direction, for searches, downloads and live tails. It joins no
// group and never creates a topic.
//
// The caller pulls records with next(). The scan sends requests only during that call, so a slow caller causes no
// buffering. A long forward scan keeps one round of fetches in flight while it decodes the previous one.
// Records of one partition come in offset order, and partitions are merged by timestamp. A scan ends at the
// offsets that it looked up when it was opened, never after a timeout. It does not use long polls, so any number of
// scans and other operations can share one Client.
//
// Owned by the Client's executor and not thread-safe. Destroy it before the Client and after its own tasks.
#pragma once
#include <boost/json/value_from.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/admin/browse/cursor.h"
#include "core/admin/browse/record_selection.h"
#include "core/admin/client.h"

namespace kz::admin {

// A boundary between records in each partition. One outside of the log moves to the log's start or end.
struct LogPosition {
  enum class Kind : uint8_t { kBeginning, kEnd, kTime, kOffset, kOffsets };
  Kind kind = Kind::kBeginning;
  int64_t value = 0;             // kTime and kOffset
  OffsetsByPartition offsets{};  // kOffsets

  static LogPosition beginning() { return {}; }
  static LogPosition end() { return {.kind = Kind::kEnd}; }
  // Before each partition's first record with at least this timestamp, or at its end if there is none.
  static LogPosition time(int64_t timestamp_ms) { return {.kind = Kind::kTime, .value = timestamp_ms}; }
  // Before this offset in each partition. To include the record at N when reading backward, start at N + 1.
  static LogPosition offset(Offset before) { return {.kind = Kind::kOffset, .value = before}; }
  static LogPosition at(OffsetsByPartition before) { return {.kind = Kind::kOffsets, .offsets = std::move(before)}; }
};

struct ScanOptions {
  RecordSelection selection{};
  Direction direction = Direction::kForward;
  // The defaults are the two ends of the log. To resume a scan, start at LogPosition::at(cursor.offsets).
  std::optional<LogPosition> start{};
  std::optional<LogPosition> stop{};
  // Continues with new records and new partitions instead of ending. Requires kForward and no `stop`.
  bool follow = false;
  // Leaves out a partition that cannot be read instead of failing; see RecordScan::left_out(). While following, this
  // applies only when the scan is opened, and such a partition is read as soon as it returns. It is still an error if
  // no partition can be read for another reason than being offline.
  bool skip_unavailable = false;
  // The scan holds about five times this much at most, plus one record batch.
  size_t buffer_bytes = size_t{4} << 20;
};

struct ScanProgress {
  int64_t records_scanned = 0;  // whether they matched or not; a record that is read again counts again
  int64_t bytes_scanned = 0;    // of those records, uncompressed
  int64_t offsets_done = 0;     // summed over the partitions
  int64_t offsets_total = 0;    // grows while following
  int64_t offsets_expired = 0;  // skipped because they were deleted before the scan could read them
  int64_t offsets_held = 0;     // with read_committed: behind open transactions, at the start or the last poll
  // One sentence for each of the first few partitions and records that were skipped.
  std::vector<std::string> left_out{};
};
// {"records_scanned", "bytes_scanned", "offsets_done", "offsets_total", "offsets_expired", "offsets_held", "left_out"}
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ScanProgress& progress);

// Limits a result. It ends with the record that reaches either limit.
struct RecordLimits {
  size_t records = 1000;
  size_t bytes = size_t{1} << 20;  // see Record::bytes()
};

class RecordScan {
 public:
  // Looks up the partitions and their offsets. Fails with kNotFound for a missing topic or partition, and with the
  // error of the first partition that is unavailable. A missing Read permission is reported by next().
  static Task<AdminResult<std::unique_ptr<RecordScan>>> open(Client& client, ScanOptions options);
  ~RecordScan();

  // Returns the next records. It awaits at most two rounds of fetches and yields to the executor while it decodes.
  // The result may be empty although the scan is not done: report the progress and call again. While following an idle
  // topic, it returns an empty result about five times per second.
  // Leader changes and lost connections are retried for the client's API timeout. Only one call may run at a time.
  // Destroying the task loses no record, and the scan remains usable after that and after an error.
  Task<AdminResult<std::vector<Record>>> next(RecordLimits limits);
  // The same without copies. The records stay valid after the scan.
  Task<AdminResult<ScannedRecords>> next_views(RecordLimits limits);
  // Whether all records have been returned. Never true while following.
  bool done() const;
  // Whether the scan has already found a record that next() has not returned.
  bool has_buffered_records() const;

  // The position after the records returned so far. It also moves past records that did not match. A partition that
  // was left out keeps its position, so a resumed scan reads it if it has returned.
  Cursor cursor() const;
  ScanProgress progress() const;
  // The offsets at which the scan started.
  OffsetsByPartition start_offsets() const;
  // The partitions that ScanOptions::skip_unavailable has left out, entirely or from some offset on.
  const std::map<int32_t, AdminError>& left_out() const;
  // Whether the log has offsets on the other side of the start.
  bool started_inside_log() const;

 private:
  class Impl;
  explicit RecordScan(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace kz::admin
