// One segment of a log: the batches from a base offset on, in one file, with its three indexes.
// Source: LogSegment.scala @ 3.4.0.
#pragma once
#include <array>
#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/ports/log.h"
#include "storage/kafka/batch_scan.h"
#include "storage/kafka/offset_index.h"
#include "storage/kafka/time_index.h"
#include "storage/kafka/txn_index.h"
#include "storage/open_files.h"

namespace kz::storage {

// The length that `preallocate` gives a new segment's file; 0 = none.
inline int64_t preallocation_of(const LogConfig& config) { return config.preallocate ? config.segment_bytes : 0; }

// Writing (append, truncate, recovery, renaming): one thread at a time, the log's writer. Reading: any thread. Files
// are open while they are used (open_files.h); a FileSlice keeps the log file open when it is deleted or renamed.
class Segment {
 public:
  // New and empty; files that are in the way are removed first. preallocate_bytes: the file's length from the start,
  // cut back when the segment is sealed; 0 = as long as what is in it. suffix: behind the names of its files.
  static Result<std::shared_ptr<Segment>> create(FileSystem& fs, const std::string& dir, Offset base, int64_t now_ms,
                                                 int64_t preallocate_bytes = 0, std::string_view suffix = {});
  // An existing .log file; open_indexes() or rebuild comes next.
  static Result<std::shared_ptr<Segment>> open(FileSystem& fs, const std::string& dir, Offset base);
  // Takes the index files as they are. kNotFound: no offset index; kCorrupt. A missing time index starts empty.
  Status open_indexes();

  Offset base() const { return base_; }
  int64_t size() const { return size_.load(std::memory_order_acquire); }
  CachedFile& file() { return file_; }

  // Batches with offsets given. `first`/`last`: of the whole set; max_timestamp at offset_of_max.
  Status append(Bytes records, Offset first, Offset last, int64_t max_timestamp, Offset offset_of_max,
                int64_t index_interval_bytes);
  // Whole batches in one write; `batches` tell where each will lie in the file.
  Status append(Bytes records, std::span<const BatchInfo> batches, int64_t index_interval_bytes);

  // The first batch in [.., limit) whose last offset is >= target; nullopt when there is none.
  // whole_to (may be null) gets, with nullopt, where whole batches end: before the limit in a damaged file.
  Result<std::optional<BatchInfo>> find(Offset target, int64_t limit, int64_t* whole_to = nullptr);
  // End of the last whole batch that ends at or before `position`, searching from `from` (a batch boundary), with the
  // offset that follows it (-1 when that is not known). `from` itself and -1 when not one batch fits.
  Result<OffsetPosition> last_boundary(int64_t from, int64_t position);
  // Bytes [position, position + size) of the file.
  Result<Chain> slice(int64_t position, int64_t size);
  // The offset after the last whole batch; base when empty.
  Result<Offset> read_next_offset();
  // First record with timestamp and offset at or above the given ones.
  Result<std::optional<TimestampOffset>> find_by_timestamp(int64_t timestamp, Offset from, int64_t limit);

  // Largest timestamp and the offset that has it, as far as known; -1 and base.
  TimeEntry max_timestamp() const;
  // For retention: the largest timestamp, or the file's modification time when there is none. INT64_MAX while the
  // disk does not tell that: it is no reason to delete.
  int64_t largest_timestamp() const;
  int64_t modified_ms() const;  // of the log file
  bool should_roll(const LogConfig& config, int64_t jitter_ms, size_t incoming_bytes, int64_t incoming_max_timestamp,
                   Offset incoming_last, int64_t now_ms);
  bool fits(Offset offset) const { return offset >= base_ && offset - base_ <= INT32_MAX; }

  // The segment is no longer written: the largest timestamp goes to the time index, indexes leave memory.
  Status seal();
  Status write_out();  // what is in memory, not durably
  // Everything to the disk.
  Status sync();
  // While they are held, truncate_to() and sync() need no descriptor.
  using Held = std::array<std::shared_ptr<File>, 4>;
  Result<Held> hold_files();
  // Batches with an offset >= the given one go.
  Status truncate_to(Offset offset, int64_t now_ms);
  // Renames its files, the log first: `suffix` takes the place of the one that they have. Readers notice nothing.
  Status change_suffix(std::string suffix);
  Status remove_files();
  // The tail readers' memory goes: nobody has read what was written to a segment that is made in the background.
  void forget_recent();
  // The directory was renamed.
  void moved(const std::string& dir);

  OffsetIndex& offset_index() { return offset_index_; }
  TimeIndex& time_index() { return time_index_; }
  TxnIndex& txn_index() { return txn_index_; }
  // For recovery, which rebuilds the indexes, and for followers: batch by batch.
  Status reset_indexes();
  Status index_batch(const BatchInfo& batch, int64_t index_interval_bytes);
  Status cut_at(int64_t size);
  // Between these two the offset index has a name that no start accepts. The first drops it: reset_indexes() is next.
  Status withdraw_index();
  Status publish_index();

 private:
  Segment(FileSystem& fs, const std::string& dir, Offset base, std::string_view suffix = {});
  std::string path(std::string_view suffix) const;
  void note_append(const BatchInfo& batch);
  std::optional<BatchInfo> recent(Offset target, int64_t limit) const;
  Status create_files(int64_t preallocate_bytes);
  Status load_max_timestamp();

  FileSystem& fs_;
  std::string dir_;
  std::string file_suffix_;       // behind all names: ".deleted", and before their time ".cleaned" and ".swap"
  bool index_withdrawn_ = false;  // before the files, whose names depend on it
  const Offset base_;
  CachedFile file_;
  OffsetIndex offset_index_;
  TimeIndex time_index_;
  TxnIndex txn_index_;
  std::atomic<int64_t> size_{0};
  std::atomic<bool> unsynced_{false};
  bool preallocated_ = false;
  int64_t created_ms_ = 0;
  int64_t bytes_since_index_entry_ = 0;
  std::optional<int64_t> first_timestamp_;  // of the first batch, for rolling by time

  static constexpr size_t kRecent = 64;
  mutable std::mutex mutex_;  // what follows
  TimeEntry max_timestamp_;
  std::vector<BatchInfo> recent_;  // a ring, from the first append on: tail readers need no index
  size_t recent_count_ = 0;
};

}  // namespace kz::storage
