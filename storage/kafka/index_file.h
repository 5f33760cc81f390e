// IndexFile stores the fixed-size, ascending entries of one index. New entries are buffered in memory and written in
// blocks. Older entries are read with pread instead of mmap, because the kernel allows only 65,530 mappings. Unlike in
// Kafka, the file is never preallocated; after a clean shutdown both implementations leave identical files.
//
// If the file is deleted while the log is open, its entries are gone and new ones stay in memory. The index is then
// only sparser, and the next startup rebuilds it.
#pragma once
#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "core/base/mutex.h"
#include "storage/open_files.h"

namespace kz::storage {

// Only the log's writer may append and truncate. The flusher also flushes. Any thread may call floor(), count() and
// write_through().
class IndexFile {
 public:
  // Performs no I/O.
  IndexFile(FileSystem& fs, std::string path, size_t entry_size)
      : fs_(fs), entry_size_(entry_size), file_(fs, std::move(path), OpenMode::kReadWrite) {}

  // Opens an existing index. Fails with kNotFound, or with kCorrupt (detail: the file size) if the size is not a
  // multiple of the entry size.
  Status open();
  // Creates or empties the file. `fresh` means that no file existed, so the empty file needs no sync.
  Status create(bool fresh);

  size_t count() const;
  void append(Bytes entry);
  Status read(size_t index, MutableBytes entry) const;
  // Finds the last entry whose key is <= target, copies it to `entry` and returns its index. Keys must ascend. Returns
  // -1 if there is no such entry or the file cannot be read; the caller then scans from the start.
  using Key = int64_t (*)(const std::byte*);
  int64_t floor(Key key, int64_t target, MutableBytes entry) const {
    return *floor(key, target, entry, DiskWait::kAllowed);
  }
  Result<int64_t> floor(Key key, int64_t target, MutableBytes entry,
                        DiskWait wait) const;  // fails only with kWouldBlock
  Status truncate(size_t count);
  Result<std::shared_ptr<File>> pin();  // null if the file was deleted

  Status write_behind();              // writes the buffered entries if they fill a block
  Status write_through();             // writes the buffered entries, but keeps them in memory for lookups
  Status flush(bool sync);            // writes all buffered entries
  void release_memory();              // frees the buffer and closes the file, if it is flushed
  void on_renamed(std::string path);  // updates the path after an external rename
  Status rename(std::string to);      // see CachedFile::rename

 private:
  static constexpr size_t kBlockBytes = 4096;
  Status flush_locked() KZ_REQUIRES(mutex_);
  Status write_tail() KZ_REQUIRES(mutex_);
  Status unless_deleted(Status status) const;  // turns kNotFound into success, and sets deleted_
  int64_t floor_in_block(Key key, int64_t target, MutableBytes entry) const KZ_REQUIRES(mutex_);

  FileSystem& fs_;
  const size_t entry_size_;
  mutable Mutex mutex_;  // held while the file is written, but not while it is synced
  mutable CachedFile file_;
  mutable std::atomic<bool> deleted_{false};
  size_t in_file_ KZ_GUARDED_BY(mutex_) = 0;  // number of entries only in the file; tail_ holds the rest
  std::vector<std::byte> tail_ KZ_GUARDED_BY(mutex_);
  size_t tail_written_ KZ_GUARDED_BY(mutex_) = 0;  // bytes at the start of tail_ that the file has too
  bool unsynced_ KZ_GUARDED_BY(mutex_) = false;
  uint32_t truncation_count_ KZ_GUARDED_BY(mutex_) = 0;  // a block read before a truncation must not be cached
  // Caches the block in which the last lookup ended. Sequential readers hit it repeatedly.
  mutable std::vector<std::byte> block_ KZ_GUARDED_BY(mutex_);
  mutable size_t block_first_ KZ_GUARDED_BY(mutex_) = 0;  // index of the first entry in block_
};

}  // namespace kz::storage
