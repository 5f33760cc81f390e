// File and FileSystem: the only way in which the program opens, writes, syncs and renames files. posix_fs.cc is the
// real one; tests/sim/lib/sim_disk.h loses unsynced writes, tears, fills up and fails on demand.
#pragma once
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/bytes/slab.h"

namespace kz::storage {

// No descriptor or no room is left for now: the disk is well, and what failed may be tried again.
inline bool is_shortage(const Error& error) {
  return error.code == Errc::kTooManyOpenFiles || error.code == Errc::kDiskFull;
}

// An open file. Reads may run from several threads; writes and truncate from one at a time.
class File {
 public:
  virtual ~File() = default;
  // Bytes read; fewer than asked only at the end of the file.
  virtual Result<size_t> pread(MutableBytes into, int64_t position) = 0;
  // Whole or error; after an error the file's tail is unknown. kDiskFull for ENOSPC and EDQUOT. detail: errno.
  virtual Status pwritev(std::span<const Bytes> pieces, int64_t position) = 0;
  Status pwrite(Bytes bytes, int64_t position) { return pwritev(std::span(&bytes, 1), position); }
  // fdatasync: data and size are durable when it returns. kIo also where the disk is full: it may have dropped what was
  // written.
  virtual Status sync() = 0;
  virtual Status truncate(int64_t size) = 0;
  virtual Result<int64_t> size() = 0;
  virtual int fd() const = 0;  // for FileSlice; -1 where there is none (then callers read into memory)
  virtual const std::string& path() const = 0;
};

// An advisory lock (flock), held until destroyed.
class FileLock {
 public:
  virtual ~FileLock() = default;
  // Identifies the locked file and the current boot of this machine; a copy of the file has another identity. If an
  // earlier holder recorded the same identity, it no longer holds the lock, and everything it wrote is still readable.
  // Empty if the system does not say.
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

// Thread-safe. Paths are absolute or relative to the working directory. What opens something (also sync_directory, list
// and lock) may fail with kTooManyOpenFiles, which says nothing about the disk: try again when connections have ended.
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
  // Everything written so far to the file system that has `path` is durable when it returns: files, names and what
  // other programs wrote. For those who have written hundreds of files.
  virtual Status sync_file_system(const std::string& path) = 0;
  virtual Result<FileInfo> stat(const std::string& path) = 0;                       // kNotFound
  virtual Result<std::vector<std::string>> list(const std::string& directory) = 0;  // names, unsorted, no . and ..
  virtual Result<std::unique_ptr<FileLock>> lock(const std::string& path) = 0;      // kLocked when held elsewhere
  virtual Result<std::pair<int64_t, int64_t>> space(const std::string& path) = 0;   // total, usable bytes
  virtual Status set_modified(const std::string& path, int64_t mtime_ms) = 0;       // no more durable than a write
  // Gives the file a second name, `to`; copies it where hard links are not available. Syncs the data, not the name.
  virtual Status link_or_copy(const std::string& from, const std::string& to) { return copy_file(from, to); }

  // The files that stay open while there is room (open_files.h).
  OpenFiles& open_files() { return *open_files_; }

  // Built on the above.
  bool exists(const std::string& path) { return stat(path).has_value(); }
  Result<std::string> read_file(const std::string& path);
  // tmp file, sync, rename; the directory is synced too unless the caller batches that.
  Status write_atomically(const std::string& path, std::string_view contents, bool sync_dir = true);
  // The same, no more durable than a write.
  Status replace_file(const std::string& path, std::string_view contents);
  // Like write_atomically(), for secrets: the file is readable by its owner only.
  Status write_private(const std::string& path, std::string_view contents);
  // Creates `to` (kExists if it is there). Syncs the data, not the name.
  Status copy_file(const std::string& from, const std::string& to);

 private:
  Status write_and_rename(const std::string& path, std::string_view contents, bool sync,
                          OpenMode mode = OpenMode::kTruncate);
  const std::unique_ptr<OpenFiles> open_files_;
};

FileSystem& posix_fs();

// The part before the last slash: "." when there is none, "/" for names in the root.
std::string parent_directory(const std::string& path);
// With the working directory in front when it is relative; "." and ".." stay (java.io.File.getAbsolutePath).
std::string absolute_path(const std::string& path);

}  // namespace kz::storage
