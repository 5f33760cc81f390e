// kz finds its files by their paths, but a lock belongs to a file. If a disk is mounted over a locked directory, or the
// directory is unmounted, moved or deleted, the same paths lead to files that the process has neither locked nor
// loaded.
#pragma once
#include <sys/types.h>

#include <memory>
#include <string>
#include <vector>

#include "core/base/mutex.h"
#include "core/base/result.h"

namespace kz::storage {

// Remembers which directory each path led to when it was locked. posix_fs() calls check() before every operation on a
// path. Thread-safe.
class LockedDirectories {
 public:
  struct Directory {
    std::string path;
    dev_t device = 0;
    ino_t inode = 0;
  };
  using Registration = std::shared_ptr<const Directory>;

  // Registers the directory until the result is destroyed. The caller must keep a file in it open, so that its inode
  // number stays the same and is not reused. Returns null if the directory cannot be examined.
  Registration add(const std::string& directory);
  // Fails with replaced() if `path` is in a registered directory whose path now leads elsewhere. Paths are compared as
  // text, so `path` must be built from the one that was registered.
  Status check(const std::string& path) const;

 private:
  mutable Mutex mutex_;  // never held during I/O
  std::vector<std::weak_ptr<const Directory>> directories_ KZ_GUARDED_BY(mutex_);
};

// Whether a process holds an fcntl lock on this file, as kz and Java do. False if it cannot be opened.
bool is_locked(const std::string& file);

}  // namespace kz::storage
