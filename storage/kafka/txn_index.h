// TxnIndex (%020d.txnindex) lists the aborted transactions whose markers are in a segment. The file is created with the
// first entry. Source: TransactionIndex.scala @ 3.4.0.
// An entry has 34 bytes: int16 version 0, int64 producerId, int64 firstOffset, int64 lastOffset, int64
// lastStableOffset.
#pragma once
#include <memory>
#include <vector>

#include "core/base/mutex.h"
#include "core/log_state/aborted_entry.h"
#include "storage/open_files.h"

namespace kz::storage {

using log_state::AbortedEntry;

// Keeps all entries in memory, since there are few. Thread-safe.
class TxnIndex {
 public:
  static constexpr size_t kEntrySize = 34;
  TxnIndex(FileSystem& fs, std::string path) : fs_(fs), file_(fs, std::move(path), OpenMode::kCreate) {}
  // Reads the file, if it exists. Fails with kCorrupt for an unknown version or a marker offset below `base`.
  Status open(Offset base);
  Status append(const AbortedEntry& entry);
  // Appends the transactions that overlap [from, upper_bound) to `out`. Returns true if later segments need not be
  // searched.
  bool collect(Offset from, Offset upper_bound, std::vector<AbortedEntry>& out) const;
  Status truncate_to(Offset offset);
  Status reset();                       // empties the index, even if open() was not called
  Result<std::shared_ptr<File>> pin();  // null if neither truncation nor sync would need the file
  Status sync();
  Status write_buffered();  // writes entries deferred by a full disk or a lack of file descriptors; does not sync
  std::vector<AbortedEntry> entries() const;
  int64_t size() const {  // in entries; does not wait for the disk
    MutexLock lock(entries_mutex_);
    return std::ssize(entries_);
  }
  void on_renamed(std::string path) {
    MutexLock lock(mutex_);
    file_.on_renamed(std::move(path));
  }
  Status rename(std::string to) {  // see CachedFile::rename
    MutexLock lock(mutex_);
    return file_.rename(std::move(to));
  }

 private:
  Status write_rest() KZ_REQUIRES(mutex_) KZ_EXCLUDES(entries_mutex_);
  Status keep_first(size_t count) KZ_REQUIRES(mutex_) KZ_EXCLUDES(entries_mutex_);
  // The analysis cannot express that either of two locks is enough for reading.
  const std::vector<AbortedEntry>& stable_entries() const KZ_REQUIRES(mutex_) KZ_NO_LOCK_ANALYSIS { return entries_; }

  FileSystem& fs_;
  mutable Mutex mutex_;
  // Changing entries_ requires both locks. collect() takes only this one, so that it never waits for the disk.
  mutable Mutex entries_mutex_ KZ_ACQUIRED_AFTER(mutex_);
  CachedFile file_;  // written under mutex_, and synced without it
  std::vector<AbortedEntry> entries_ KZ_GUARDED_BY(entries_mutex_);
  size_t written_ KZ_GUARDED_BY(mutex_) = 0;  // entries in the file
  bool unsynced_ KZ_GUARDED_BY(mutex_) = false;
};

}  // namespace kz::storage
