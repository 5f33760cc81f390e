// OpenFiles: the files that a program keeps open although nobody uses them now. A broker has three or more files a
// partition and most of them are idle; a CachedFile is open while it is used and for as long as there is room.
// Cost of a use: an uncontended lock and a reference count, 30 ns.
#pragma once
#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "storage/fs.h"

namespace kz::storage {

// A file that is opened when needed. Thread-safe as File is; moved() is the writer's. What was written to a file that
// was closed since is synced by the next sync() all the same.
class CachedFile final : public File {
 public:
  // mode: of every opening; not kTruncate or kCreateNew. Touches no file.
  CachedFile(FileSystem& fs, std::string path, OpenMode mode) : fs_(fs), mode_(mode), path_(std::move(path)) {}
  ~CachedFile() override;
  CachedFile(const CachedFile&) = delete;
  CachedFile& operator=(const CachedFile&) = delete;

  // The open file: it stays open as long as somebody holds it, also when it is removed or the cache is full.
  // No use of it needs another descriptor meanwhile.
  Result<std::shared_ptr<File>> hold();
  void close();
  void moved(std::string path);  // it was renamed
  // Renames it; nobody opens it by the old name meanwhile. kNotFound: there is no file yet, and it will get this name.
  Status rename(std::string to);

  Result<size_t> pread(MutableBytes into, int64_t position) override;
  Status pwritev(std::span<const Bytes> pieces, int64_t position) override;
  Status sync() override;
  Status truncate(int64_t size) override;
  Result<int64_t> size() override;
  int fd() const override { return -1; }  // hold() has one
  const std::string& path() const override { return path_; }
  std::string path_now() const;  // the same while others rename it

 private:
  friend class OpenFiles;
  FileSystem& fs_;
  const OpenMode mode_;
  mutable std::mutex mutex_;  // before that of OpenFiles
  std::string path_;
  std::shared_ptr<File> file_;
  std::weak_ptr<File> held_;         // the same, for as long as anybody has it
  size_t slot_ = SIZE_MAX;           // in OpenFiles; guarded by its mutex
  std::atomic<bool> recent_{false};  // used since the clock's hand passed
};

// Which CachedFiles are open, one instance a FileSystem. Beyond the limit those are closed that were not used for a
// whole turn of a clock's hand. Thread-safe.
class OpenFiles {
 public:
  static constexpr size_t kDefaultLimit = 512;
  void set_limit(size_t limit) { limit_ = limit; }
  size_t limit() const { return limit_; }
  size_t count() const;
  // Closes up to `count` files that nobody uses now. How many it closed.
  size_t close_idle(size_t count);

 private:
  friend class CachedFile;
  void opened(CachedFile& file);
  void closed(CachedFile& file);
  void forget(CachedFile& file);  // under mutex_
  size_t evict(size_t count);     // under mutex_

  std::atomic<size_t> limit_{kDefaultLimit};
  mutable std::mutex mutex_;
  std::vector<CachedFile*> open_;
  size_t hand_ = 0;
};

}  // namespace kz::storage
