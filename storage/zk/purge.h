// Deletes old snapshots and logs. Keeps the newest snapshots and the logs needed to recover from them.
// Source: PurgeTxnLog @ 3.8.0.
#pragma once
#include <functional>
#include <string>

#include "core/base/result.h"
#include "storage/fs.h"

namespace kz::storage::zk {

inline constexpr int kSnapshotsKeptMin = 3;

// Called after each attempt to remove a file, with the result.
using PurgeReport = std::function<void(const std::string& path, const FileInfo& info, const Status& removed)>;

// Keeps `keep` snapshots and returns the number of files removed. Both directories include version-2. Fails with
// kInvalidArgument if `keep` is less than kSnapshotsKeptMin.
Result<int> purge(FileSystem& fs, const std::string& log_dir, const std::string& snapshot_dir, int keep,
                  const PurgeReport& report);

}  // namespace kz::storage::zk
