// A FileSystem for dry runs: it reads the real files, checks that this process may make each change, and keeps the
// changes in memory. `kz doctor` runs the servers' start-up code on it.
#pragma once
#include <memory>
#include <string>

#include "storage/fs.h"

namespace kz::cmd {

// Nothing on disk is created, changed, removed or locked. Later reads see earlier changes. Memory use is about the
// number of bytes written. A full disk is not simulated. With ignore_locks, lock() succeeds even if another process
// holds the lock. Thread-safe. The file system must outlive the files that it opens.
std::unique_ptr<storage::FileSystem> make_dry_run_fs(bool ignore_locks);

}  // namespace kz::cmd
