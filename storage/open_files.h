// A cache of open files. A broker has three or more files per partition, and most of them are idle. A CachedFile is
// opened on first use and stays open until OpenFiles evicts it.
// Each access costs an uncontended lock and a reference count update, about 30 ns.
#pragma once
#include <array>
#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/mutex.h"
#include "storage/fs.h"

namespace kz::storage {

class CachedFile;

// Tracks the open CachedFiles of one FileSystem. Above the limit it closes idle files, chosen by the CLOCK (second
// chance) algorithm. Thread-safe.
class OpenFiles {
 public:
  static constexpr size_t kDefaultLimit = 512;
  void set_limit(size_t limit) { limit_ = limit; }
  size_t limit() const { return limit_; }
  size_t count() const;
  // Closes up to `count` idle files and returns how many it closed.
  size_t close_idle(size_t count);

 private:
  friend class CachedFile;
  void opened(CachedFile& file);
  void closed(CachedFile& file);
  void forget(CachedFile& file) KZ_REQUIRES(mutex_);
  size_t evict(size_t count) KZ_REQUIRES(mutex_);

  std::atomic<size_t> limit_{kDefaultLimit};
  mutable Mutex mutex_;  // locked after CachedFile::mutex_; evict() therefore only tries that one
  std::vector<CachedFile*> open_ KZ_GUARDED_BY(mutex_);
  size_t hand_ KZ_GUARDED_BY(mutex_) = 0;
};

// A file that is opened on demand. Has the same thread rules as File; only the writer may call on_renamed(). sync()
// also covers data that was written before the file was evicted and reopened.
class CachedFile final : public File {
 public:
  // `mode` is used every time the file is opened, so it must not be kTruncate or kCreateNew. Performs no I/O.
  CachedFile(FileSystem& fs, std::string path, OpenMode mode) : fs_(fs), mode_(mode), path_(std::move(path)) {}
  ~CachedFile() override;
  CachedFile(const CachedFile&) = delete;
  CachedFile& operator=(const CachedFile&) = delete;

  // Opens the file if necessary and returns it. It stays open while the pointer is held, even if it is deleted or
  // evicted, so operations on it cannot run out of file descriptors. With kNever, fails with kWouldBlock instead of
  // opening the file. Another thread may evict the file at any time, so a caller that must not wait uses one pin for
  // both is_cached() and the read.
  Result<std::shared_ptr<File>> pin(DiskWait wait = DiskWait::kAllowed) KZ_EXCLUDES(path_mutex_, mutex_);
  void close();
  // Declares that the file has `size` bytes, which are zeros from `data_end` on. Writes and truncations through this
  // object keep both up to date. From then on, pin() fails with replaced() if it opens a file that ends elsewhere,
  // or whose first batch has another CRC than it had before.
  // Inode numbers would not do: they are reused, some file systems change them, and a copy is as good as the file.
  void expect_end(int64_t data_end, int64_t size) KZ_EXCLUDES(mutex_);
  void on_renamed(std::string path) KZ_EXCLUDES(mutex_);  // updates the path after an external rename
  // Renames the file, excluding concurrent opens by the old name. Returns kNotFound if the file does not exist yet; it
  // is then created under the new name.
  Status rename(std::string to);

  // Writes `bytes` at `end`, where the file's valid data ends. After a failed write, truncates the file to `end` again.
  // If that fails too, the error is kIo: the file must not be used before it has been recovered.
  Status append(Bytes bytes, int64_t end);

  Result<size_t> pread(MutableBytes into, int64_t position) override;
  bool is_cached(int64_t, int64_t) override { return false; }  // ask the pinned file
  Result<size_t> read_at(MutableBytes into, int64_t position, DiskWait wait) override;
  Status pwritev(std::span<const Bytes> pieces, int64_t position) override;
  Status sync() override;
  Status truncate(int64_t size) override;
  Result<int64_t> size() override;
  int fd() const override { return -1; }  // use pin()->fd()
  // For the writer only. It takes no lock, because no other thread renames the file.
  const std::string& path() const override KZ_NO_LOCK_ANALYSIS { return path_; }
  std::string current_path() const KZ_EXCLUDES(mutex_);  // like path(), for any thread

 private:
  friend class OpenFiles;
  struct End {
    int64_t data = 0;
    int64_t file = 0;
  };
  std::shared_ptr<File> pin_if_open() KZ_EXCLUDES(mutex_);
  Status check_end(File& file) KZ_EXCLUDES(mutex_);

  FileSystem& fs_;
  const OpenMode mode_;
  Mutex path_mutex_;                                    // held while the file is opened or renamed
  mutable Mutex mutex_ KZ_ACQUIRED_AFTER(path_mutex_);  // never held during I/O
  std::string path_ KZ_GUARDED_BY(mutex_);
  std::optional<End> end_ KZ_GUARDED_BY(mutex_);  // changes only while the file is pinned, or in expect_end()
  using Fingerprint = std::array<std::byte, 4>;
  std::optional<Fingerprint> fingerprint_ KZ_GUARDED_BY(mutex_);  // changes like end_
  std::shared_ptr<File> file_ KZ_GUARDED_BY(mutex_);
  std::weak_ptr<File> pinned_ KZ_GUARDED_BY(mutex_);  // same file as file_; outlives eviction while it is pinned
  size_t slot_ KZ_GUARDED_BY(&OpenFiles::mutex_) = SIZE_MAX;  // index in OpenFiles::open_
  std::atomic<bool> recent_{false};                           // CLOCK reference bit
};

}  // namespace kz::storage
