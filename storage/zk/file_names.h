// File names in <dir>/version-2: log.<hex first zxid> and snapshot.<hex last zxid>[.gz|.snappy].
// Source: Util.getZxidFromName, sortDataDir, FileTxnLog.getLogFiles @ 3.8.0.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "storage/fs.h"

namespace kz::storage::zk {

inline constexpr std::string_view kLogPrefix = "log";
inline constexpr std::string_view kSnapshotPrefix = "snapshot";

struct NamedFile {
  Zxid zxid = 0;
  std::string name;  // without the directory
};

// Parses the zxid in "<prefix>.<hex zxid>[.<suffix>]". Returns nullopt for any other name.
std::optional<Zxid> zxid_of_name(std::string_view name, std::string_view prefix);
std::string log_name(Zxid first);
std::string hex(Zxid zxid);  // lower case, no 0x

// Lists the files with this prefix in ascending zxid order, without unfinished (*.tmp) files.
Result<std::vector<NamedFile>> list_by_zxid(FileSystem& fs, const std::string& dir, std::string_view prefix);
// Returns the logs that may contain `zxid` or later transactions. `logs` must be in ascending order.
std::vector<NamedFile> logs_from(std::vector<NamedFile> logs, Zxid zxid);

}  // namespace kz::storage::zk
