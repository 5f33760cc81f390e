// TxnIndex (%020d.txnindex): the aborted transactions whose markers are in a segment; no file until there is one.
// Source: TransactionIndex.scala @ 3.4.0. Entry of 34 bytes: int16 version 0, int64 producerId, int64 firstOffset,
// int64 lastOffset, int64 lastStableOffset.
#pragma once
#include <memory>
#include <mutex>
#include <vector>

#include "core/log/aborted_entry.h"
#include "storage/open_files.h"

namespace kz::storage {

using log_state::AbortedEntry;

// Entries are few: all are in memory. Thread-safe.
class TxnIndex {
 public:
  static constexpr size_t kEntrySize = 34;
  TxnIndex(FileSystem& fs, std::string path) : fs_(fs), file_(fs, std::move(path), OpenMode::kCreate) {}
  // Reads what is there; no file is no entry. kCorrupt: bad version, order or size, or a marker before `base`.
  Status open(Offset base);
  Status append(const AbortedEntry& entry);
  // Adds those that overlap [from, upper_bound). True: no later segment can hold more.
  bool collect(Offset from, Offset upper_bound, std::vector<AbortedEntry>& out) const;
  Status truncate_to(Offset offset);
  Status reset();                        // also of a file that was not read
  Result<std::shared_ptr<File>> hold();  // null: neither a cut nor a sync needs the file
  Status sync();
  Status write_out();  // entries for which there was no room or descriptor before; not durably
  std::vector<AbortedEntry> entries() const;
  void moved(std::string path) {
    std::lock_guard lock(mutex_);
    file_.moved(std::move(path));
  }
  Status rename(std::string to) {  // as CachedFile::rename
    std::lock_guard lock(mutex_);
    return file_.rename(std::move(to));
  }

 private:
  Status write_rest();              // under mutex_
  Status keep_first(size_t count);  // under mutex_
  FileSystem& fs_;
  mutable std::mutex mutex_;
  CachedFile file_;
  std::vector<AbortedEntry> entries_;
  size_t written_ = 0;  // entries in the file
  bool unsynced_ = false;
};

}  // namespace kz::storage
