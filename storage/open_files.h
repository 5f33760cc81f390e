// A cache of open files. A broker has three or more files per partition, and most of them are idle. A CachedFile is
// opened on first use and stays open until OpenFiles evicts it.
// Each access costs an uncontended lock and a reference count update, about 30 ns.
#pragma once
#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "storage/fs.h"

namespace kz::storage {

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
  // evicted, so operations on it cannot run out of file descriptors.
  Result<std::shared_ptr<File>> pin();
  void close();
  void on_renamed(std::string path);  // updates the path after an external rename
  // Renames the file, excluding concurrent opens by the old name. Returns kNotFound if the file does not exist yet; it
  // is then created under the new name.
  Status rename(std::string to);

  // Writes `bytes` at `end`, where the file's valid data ends. After a failed write, truncates the file to `end` again.
  // If that fails too, the error is kIo: the file must not be used before it has been recovered.
  Status append(Bytes bytes, int64_t end);

  Result<size_t> pread(MutableBytes into, int64_t position) override;
  bool is_cached(int64_t position, int64_t size) override;  // false if the file would have to be opened
  Status pwritev(std::span<const Bytes> pieces, int64_t position) override;
  Status sync() override;
  Status truncate(int64_t size) override;
  Result<int64_t> size() override;
  int fd() const override { return -1; }  // use pin()->fd()
  const std::string& path() const override { return path_; }
  std::string current_path() const;  // like path(), but safe during a concurrent rename

 private:
  friend class OpenFiles;
  std::shared_ptr<File> pin_if_open();

  FileSystem& fs_;
  const OpenMode mode_;
  std::mutex path_mutex_;     // held while the file is opened or renamed; lock order: before mutex_
  mutable std::mutex mutex_;  // never held during I/O; lock order: before OpenFiles::mutex_
  std::string path_;
  std::shared_ptr<File> file_;
  std::weak_ptr<File> pinned_;       // same file as file_; outlives eviction while it is pinned
  size_t slot_ = SIZE_MAX;           // index in OpenFiles::open_, guarded by OpenFiles::mutex_
  std::atomic<bool> recent_{false};  // CLOCK reference bit
};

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
  void forget(CachedFile& file);  // requires mutex_
  size_t evict(size_t count);     // requires mutex_

  std::atomic<size_t> limit_{kDefaultLimit};
  mutable std::mutex mutex_;
  std::vector<CachedFile*> open_;
  size_t hand_ = 0;
};

}  // namespace kz::storage
