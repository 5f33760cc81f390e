// Segment is one file of a log, holding the batches from a base offset on, together with its three indexes.
// Source: LogSegment.scala @ 3.4.0.
#pragma once
#include <array>
#include <atomic>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/base/mutex.h"
#include "core/ports/log.h"
#include "storage/kafka/batch_scan.h"
#include "storage/kafka/offset_index.h"
#include "storage/kafka/time_index.h"
#include "storage/kafka/txn_index.h"
#include "storage/open_files.h"

namespace kz::storage {

// Returns the initial file size of a new segment: segment.bytes if `preallocate` is set, otherwise 0.
inline int64_t preallocation_of(const LogConfig& config) { return config.preallocate ? config.segment_bytes : 0; }

// Only the log's writer may append, truncate, recover or rename. Any thread may read. Files are opened on demand
// (open_files.h). A FileSlice keeps the log file readable even after it is renamed or deleted.
class Segment {
 public:
  // Creates an empty segment, whose log file is extended to `preallocate_bytes` and trimmed by seal(). `suffix` is
  // appended to all file names. Without a suffix, fails with kExists and changes nothing if the log file has data.
  static Result<std::shared_ptr<Segment>> create(FileSystem& fs, const std::string& dir, Offset base, int64_t now_ms,
                                                 int64_t preallocate_bytes = 0, std::string_view suffix = {});
  // Opens an existing .log file. The caller must then call open_indexes() or rebuild the indexes.
  static Result<std::shared_ptr<Segment>> open(FileSystem& fs, const std::string& dir, Offset base);
  // Opens the index files. Fails with kCorrupt, or with kNotFound if the offset index is missing. A missing time index
  // is created empty.
  Status open_indexes();
  // Compares the last entry of each index with the batches, and the largest timestamp with the last batches. Reads a
  // few blocks. An error means that the answer is unknown, or that the segment itself may be corrupt.
  Result<bool> indexes_match();

  Offset base() const { return base_; }
  int64_t size() const { return size_.load(std::memory_order_acquire); }
  CachedFile& file() { return file_; }
  // Whether another program has deleted the log file. Reads then fail, and appends go to a new one.
  bool file_deleted() const { return file_deleted_; }
  void set_file_deleted(bool deleted) { file_deleted_ = deleted; }

  // Appends batches in one write. `batches` gives the file position that each one will have. If the error is a lack of
  // resources, the segment is unchanged. After any other error it needs recovery.
  Status append(Bytes records, std::span<const BatchInfo> batches, int64_t index_interval_bytes);

  // Returns the first batch before position `limit` whose last offset is >= target. If there is none, returns nullopt
  // and sets `valid_end` (optional) to the end of the last complete batch, which is below `limit` in a corrupt file.
  Result<std::optional<BatchInfo>> find(Offset target, int64_t limit, int64_t* valid_end = nullptr,
                                        DiskWait wait = DiskWait::kAllowed);
  // Returns the position of a batch at or before the one that contains `target`.
  int64_t position_before(Offset target);
  // Returns the last batch boundary in [from, position] and the offset that starts there (-1 if unknown). `from` must
  // be a batch boundary. Returns {-1, from} if no batch fits.
  Result<OffsetPosition> last_boundary(int64_t from, int64_t position, DiskWait wait);
  // Returns the bytes [position, position + size) of the file, without copying them if possible.
  Result<Chain> slice(int64_t position, int64_t size, DiskWait wait);
  // Returns the offset after the last batch, or the base offset if the segment is empty. Fails with kTruncated if the
  // file ends inside a batch, and with kCorrupt at an invalid header.
  Result<Offset> read_next_offset();
  // Returns the first record with a timestamp >= `timestamp` and an offset >= `from`.
  Result<std::optional<TimestampOffset>> find_by_timestamp(int64_t timestamp, Offset from, int64_t limit);

  // Returns the largest known timestamp and its offset, or {-1, base} if there is none.
  TimeEntry max_timestamp() const KZ_EXCLUDES(mutex_);
  void raise_max_timestamp(TimeEntry entry) KZ_EXCLUDES(mutex_);  // if the time index is wrong and cannot be rebuilt
  // Returns the timestamp used for retention: the largest record timestamp, or else the file's modification time. If
  // that cannot be read, returns INT64_MAX so that the segment is not deleted.
  int64_t largest_timestamp() const;
  int64_t modified_ms() const;  // of the log file
  bool should_roll(const LogConfig& config, int64_t jitter_ms, size_t incoming_bytes, int64_t incoming_max_timestamp,
                   Offset incoming_last, int64_t now_ms);
  bool fits(Offset offset) const { return offset >= base_ && offset - base_ <= INT32_MAX && offset < INT64_MAX; }

  // Makes the segment inactive: appends the largest timestamp to the time index, trims the file, and writes the
  // indexes. On a full disk their entries stay in memory until sync().
  Status seal();
  Status write_buffered();  // writes buffered index entries without syncing
  // Makes the log file and all indexes durable.
  Status sync();
  // While the files are pinned, truncate_to() and sync() cannot run out of file descriptors.
  using PinnedFiles = std::array<std::shared_ptr<File>, 4>;
  Result<PinnedFiles> pin_files();
  // Removes all batches whose last offset is >= `offset`.
  Status truncate_to(Offset offset, int64_t now_ms);
  // Returns `offset` if a batch starts there. Otherwise returns the end of the batches that truncate_to() would keep,
  // or the base offset if it would keep none.
  Result<Offset> end_after_truncation(Offset offset);
  // Renames the files, the log file first, replacing their current suffix with `suffix`. Readers are not affected.
  Status change_suffix(std::string suffix);
  Status remove_files();
  // Frees the cache of recent batches. A segment written by the cleaner has no readers at its tail.
  void clear_recent_batches();
  // Updates the file paths after the partition directory was renamed.
  void on_renamed(const std::string& dir);

  OffsetIndex& offset_index() { return offset_index_; }
  TimeIndex& time_index() { return time_index_; }
  TxnIndex& txn_index() { return txn_index_; }
  // Used by recovery to rebuild the indexes one batch at a time.
  Status reset_indexes();
  Status index_batch(const BatchInfo& batch, int64_t index_interval_bytes) KZ_EXCLUDES(mutex_);
  Status truncate_file(int64_t size) KZ_EXCLUDES(mutex_);
  // Between these two calls the offset index has a temporary name, so that startup after a crash rebuilds it.
  // begin_index_rebuild() deletes the index; call reset_indexes() next.
  Status begin_index_rebuild();
  Status finish_index_rebuild();

 private:
  Segment(FileSystem& fs, const std::string& dir, Offset base, std::string_view suffix = {});
  std::string path(std::string_view suffix) const;
  void add_recent_batch(const BatchInfo& batch) KZ_EXCLUDES(mutex_);
  std::optional<BatchInfo> recent(Offset target, int64_t limit) const KZ_EXCLUDES(mutex_);
  // Returns `entry` if the file agrees with it, or else an earlier one. Fails only with kWouldBlock.
  Result<OffsetPosition> confirmed(OffsetPosition entry, DiskWait wait);
  Result<bool> has_timestamp(TimeEntry entry);  // whether the batch at its offset has that largest timestamp
  Result<bool> txn_index_matches();
  Status create_files(std::unique_ptr<File> file, int64_t preallocate_bytes);
  Status load_max_timestamp() KZ_EXCLUDES(mutex_);

  FileSystem& fs_;
  std::string dir_;
  std::string file_suffix_;        // appended to all file names: ".cleaned", ".swap", ".deleted" or empty
  bool rebuilding_index_ = false;  // declared before the files, because their paths depend on it
  const Offset base_;
  CachedFile file_;
  OffsetIndex offset_index_;
  TimeIndex time_index_;
  TxnIndex txn_index_;
  std::atomic<int64_t> size_{0};
  std::atomic<bool> unsynced_{false};
  std::atomic<bool> file_deleted_{false};
  bool preallocated_ = false;
  int64_t created_ms_ = 0;
  int64_t bytes_since_index_entry_ = 0;
  std::optional<int64_t> first_timestamp_;  // of the first batch, for rolling by time

  static constexpr size_t kRecent = 64;
  mutable Mutex mutex_;
  TimeEntry max_timestamp_ KZ_GUARDED_BY(mutex_);
  // Ring buffer of the latest batches, so that tail reads skip the index.
  std::vector<BatchInfo> recent_ KZ_GUARDED_BY(mutex_);
  size_t recent_count_ KZ_GUARDED_BY(mutex_) = 0;
};

}  // namespace kz::storage
