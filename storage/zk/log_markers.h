// Log markers show that a transaction log is missing. For each log.<zxid>, the snapshot directory has an empty file
// hasLog.<zxid>. It is created after the log's first sync, and removed before a truncation removes the log. So no crash
// looks like a loss. Apache's server ignores the markers, so a log may have none, and a purged log may still have one.
// Both directory arguments include version-2.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "storage/fs.h"

namespace kz::storage::zk {

inline constexpr std::string_view kLogMarkerPrefix = "hasLog";

// Durably records that the log which begins at `first` exists. That log must be durable.
Status mark_log(FileSystem& fs, const std::string& snapshot_dir, Zxid first);
// Call before removing the logs that begin after `zxid`. The marker of a log that is already missing stays.
Status unmark_logs_after(FileSystem& fs, const std::string& snapshot_dir, const std::string& log_dir, Zxid zxid);
// Removes the markers that have no log, and so forgets that those logs are missing.
Status unmark_absent_logs(FileSystem& fs, const std::string& snapshot_dir, const std::string& log_dir);
// Returns the first zxid of the oldest missing log that may have transactions after `zxid`, or nullopt.
Result<std::optional<Zxid>> find_missing_log(FileSystem& fs, const std::string& snapshot_dir,
                                             const std::string& log_dir, Zxid zxid);

}  // namespace kz::storage::zk
