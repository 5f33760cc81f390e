// PartitionScan is the part of a RecordScan that belongs to one partition: what to fetch next, and the matching records
// that have not been returned yet. It does no I/O.
//
// Fetch only reads forward. A backward scan therefore reads a window of offsets before its position, possibly with
// several fetches, and returns the window's records in reverse once it is complete.
#pragma once
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "core/admin/browse/cursor.h"
#include "core/admin/browse/partition_fetcher.h"
#include "core/admin/browse/record.h"

namespace kz::admin {

class PartitionScan {
 public:
  // Scans the offsets between `start` and `stop`. Keeps at most buffer_bytes of records, plus one record.
  PartitionScan(TopicPartition tp, Direction direction, Offset start, Offset stop, size_t buffer_bytes);

  const TopicPartition& partition() const { return tp_; }
  Offset start() const { return start_; }
  Offset stop() const { return stop_; }
  // The boundary between the records that take() has returned and the remaining ones.
  Offset cursor() const;
  bool done() const { return records_.empty() && position_ == stop_; }
  size_t buffered_bytes() const { return buffered_bytes_; }

  bool has_record() const { return !records_.empty() && !window_; }
  Record take();  // requires has_record()
  // The timestamp of the next record. If that is not known, the timestamp up to which the partition has been scanned.
  std::optional<int64_t> timestamp() const;

  // A fetch consists of next_fetch(), add() for each record that it wants() until that returns false, and
  // finish_fetch(). Requires !has_record().
  FetchTarget next_fetch();
  bool wants(Offset offset) const { return offset < (forward() ? stop_ : position_); }
  bool add(const client::ConsumedRecord& record, bool matches);
  void finish_fetch(const client::FetchedChunk& chunk);

  // Frees an oversized record. It will be fetched again, and timestamp() still accounts for it.
  void defer_oversized_record();
  bool deferred() const { return deferred_; }
  // Forward only: continues up to a later offset.
  void extend(Offset end);
  // Skips the offsets before the start of the log and returns their number.
  int64_t skip_expired(Offset log_start);

 private:
  struct Window {
    Offset first = 0;  // the window is [first, position_)
    Offset next = 0;   // where reading continues
    size_t fetched_bytes = 0;
    bool narrowed = false;
    std::optional<int64_t> timestamp{};  // of the record at its lower edge
  };
  bool forward() const { return direction_ == Direction::kForward; }
  Record pop(bool oldest);
  void drop_oldest();
  void clear();
  void advance_window(const client::FetchedChunk& chunk);

  TopicPartition tp_;
  Direction direction_;
  Offset start_;
  Offset stop_;
  Offset position_;  // all offsets between start_ and here have been scanned
  size_t buffer_bytes_;
  size_t fetch_bytes_;
  std::deque<Record> records_;  // in offset order
  size_t buffered_bytes_ = 0;
  std::optional<int64_t> scanned_timestamp_;
  std::optional<Window> window_;
  int64_t window_offsets_;   // the size of the next window
  bool overflowed_ = false;  // the buffer was too small for the current fetch or window
  bool deferred_ = false;
};

}  // namespace kz::admin
