// File and FileSystem are the interfaces through which kz opens, writes, syncs and renames files. posix_fs.cc is the
// production implementation. tests/sim/lib/sim_disk.h simulates lost and torn writes, full disks and I/O errors.
#pragma once
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/base/blocking.h"
#include "core/base/result.h"
#include "core/bytes/slab.h"

namespace kz::storage {

// Returns true if the error is a lack of file descriptors or disk space. The disk is healthy, and the operation may be
// retried.
inline bool is_resource_exhausted(const Error& error) {
  return error.code == Errc::kTooManyOpenFiles || error.code == Errc::kDiskFull;
}

// Whether an operation may wait for the disk. With kNever it fails with kWouldBlock instead.
enum class DiskWait : uint8_t { kAllowed, kNever };

// An open file. Any number of threads may read concurrently; only one at a time may write or truncate.
class File {
 public:
  virtual ~File() = default;
  // Returns the number of bytes read, which is less than requested only at the end of the file.
  virtual Result<size_t> pread(MutableBytes into, int64_t position) = 0;
  // Whether the bytes [position, position + size) can be read without waiting for the disk. Never waits itself.
  virtual bool is_cached(int64_t /*position*/, int64_t /*size*/) { return true; }
  // Like pread(), but fails with kWouldBlock if `wait` forbids what the read would have to do.
  virtual Result<size_t> read_at(MutableBytes into, int64_t position, DiskWait wait) {
    if (wait == DiskWait::kAllowed) return pread(into, position);
    if (!is_cached(position, std::ssize(into))) return fail(Errc::kWouldBlock, "pread");
    const BlockingScope from_page_cache(Blocking::kAllowed);
    return pread(into, position);
  }
  // Writes all pieces or fails. After an error the content at the end of the file is undefined. ENOSPC and EDQUOT
  // become kDiskFull; the error's detail is errno.
  virtual Status pwritev(std::span<const Bytes> pieces, int64_t position) = 0;
  Status pwrite(Bytes bytes, int64_t position) { return pwritev(std::span(&bytes, 1), position); }
  // Makes the data and the file size durable (fdatasync). A full disk is reported as kIo here, because the kernel may
  // have discarded the written data.
  virtual Status sync() = 0;
  virtual Status truncate(int64_t size) = 0;
  virtual Result<int64_t> size() = 0;
  virtual int fd() const = 0;  // for FileSlice; if -1, callers must read into memory instead
  virtual const std::string& path() const = 0;
};

// An advisory lock of both kinds (flock and fcntl), held until destroyed. An existing lock file need not be writable.
class FileLock {
 public:
  virtual ~FileLock() = default;
  // Identifies the locked file and the current boot of this machine; a copy of the file has another identity. If an
  // earlier holder recorded the same identity, it no longer holds the lock, and everything it wrote is still readable.
  // Empty if the operating system does not provide this information.
  virtual std::string identity() const { return {}; }
};

struct FileInfo {
  int64_t size = 0;
  int64_t mtime_ms = 0;
  bool directory = false;
};

enum class OpenMode : uint8_t {
  kRead,
  kReadWrite,
  kCreate /* create if absent */,
  kCreateNew,
  kCreatePrivate /* like kCreateNew, readable by the owner only */,
  kTruncate /* create or empty */
};

class OpenFiles;

// Thread-safe. Paths are absolute or relative to the working directory. Any call that opens a file (including
// sync_directory, list and lock) may fail with kTooManyOpenFiles. That is not a disk failure: retry after some
// connections have closed.
class FileSystem {
 public:
  FileSystem();
  virtual ~FileSystem();
  virtual Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) = 0;
  virtual Status rename(const std::string& from, const std::string& to) = 0;
  virtual Status remove(const std::string& path) = 0;
  virtual Status remove_tree(const std::string& path) = 0;
  virtual Status create_directories(const std::string& path) = 0;
  virtual Status sync_directory(const std::string& path) = 0;
  // Makes all writes to the file system that contains `path` durable (syncfs), including directory entries and the
  // writes of other processes. Faster than syncing hundreds of files one by one.
  virtual Status sync_file_system(const std::string& path) = 0;
  virtual Result<FileInfo> stat(const std::string& path) = 0;                       // kNotFound
  virtual Result<std::vector<std::string>> list(const std::string& directory) = 0;  // names, unsorted, no . and ..
  virtual Result<std::unique_ptr<FileLock>> lock(const std::string& path) = 0;      // kLocked when already held
  virtual Result<std::pair<int64_t, int64_t>> space(const std::string& path) = 0;   // total, usable bytes
  virtual Status set_modified(const std::string& path, int64_t mtime_ms) = 0;       // not synced
  // Hard-links `from` to `to`, or copies it if hard links are not available. Syncs the data but not the directory.
  virtual Status link_or_copy(const std::string& from, const std::string& to) { return copy_file(from, to); }

  // Returns the cache of open files (open_files.h).
  OpenFiles& open_files() { return *open_files_; }

  // Helpers built on the operations above.
  bool exists(const std::string& path) { return stat(path).has_value(); }
  static constexpr size_t kTextBytesMax = size_t{16} << 20;
  // Reads a text file, without its byte order mark. A pipe is read once, and later calls return the same text. Fails
  // with kTooLarge above `bytes_max`, a multiple of 1 MiB, and with kMalformed for UTF-16. error_text() words both.
  Result<std::string> read_file(const std::string& path, size_t bytes_max = kTextBytesMax);
  // Reads the exact bytes of stored data or of a binary file, whatever its size.
  Result<std::string> read_data_file(const std::string& path);
  // Like create_directories(), but also syncs the parent of each new directory, unless it may not be read.
  Status create_directories_durably(const std::string& path);
  // Writes a temporary file, syncs it and renames it to `path`. Also syncs the directory if `sync_dir` is set.
  Status write_atomically(const std::string& path, std::string_view contents, bool sync_dir = true);
  // Like write_atomically(), but syncs nothing.
  Status replace_file(const std::string& path, std::string_view contents);
  // Like write_atomically(), for secrets: the file is readable by its owner only.
  Status write_private(const std::string& path, std::string_view contents);
  // Creates `to`, or fails with kExists. Syncs the data but not the directory.
  Status copy_file(const std::string& from, const std::string& to);

 private:
  Status write_and_rename(const std::string& path, std::string_view contents, bool sync,
                          OpenMode mode = OpenMode::kTruncate);
  const std::unique_ptr<OpenFiles> open_files_;
};

FileSystem& posix_fs();

// Returns the part before the last slash: "." if there is no slash, "/" for entries of the root directory.
std::string parent_directory(const std::string& path);
// Prefixes a relative path with the working directory. Keeps "." and "..", like java.io.File.getAbsolutePath.
std::string absolute_path(const std::string& path);

}  // namespace kz::storage
