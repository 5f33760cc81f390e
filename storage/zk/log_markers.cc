#include "storage/zk/log_markers.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "storage/zk/file_names.h"

namespace kz::storage::zk {
namespace {

bool lists_zxid(const std::vector<NamedFile>& files, Zxid zxid) {
  return std::ranges::binary_search(files, zxid, {}, &NamedFile::zxid);
}

// Removes the markers for which selected(first zxid, whether the log exists) is true.
template <class Selected>
Status remove_log_markers(FileSystem& fs, const std::string& snapshot_dir, const std::string& log_dir,
                          Selected selected) {
  KZ_TRY(const auto markers, list_by_zxid(fs, snapshot_dir, kLogMarkerPrefix));
  KZ_TRY(const auto logs, list_by_zxid(fs, log_dir, kLogPrefix));
  bool removed = false;
  for (const NamedFile& marker : markers) {
    if (!selected(marker.zxid, lists_zxid(logs, marker.zxid))) continue;
    // A purge may be removing the same marker.
    const Status gone = fs.remove(snapshot_dir + "/" + marker.name);
    if (!gone && gone.error().code != Errc::kNotFound) return gone;
    removed = true;
  }
  return removed ? fs.sync_directory(snapshot_dir) : Status{};
}

}  // namespace

Status mark_log(FileSystem& fs, const std::string& snapshot_dir, Zxid first) {
  const std::string path = snapshot_dir + "/" + std::string(kLogMarkerPrefix) + "." + hex(first);
  if (!fs.exists(path)) KZ_RETURN_IF_ERROR(fs.open(path, OpenMode::kCreate));
  return fs.sync_directory(snapshot_dir);
}

Status unmark_logs_after(FileSystem& fs, const std::string& snapshot_dir, const std::string& log_dir, Zxid zxid) {
  return remove_log_markers(fs, snapshot_dir, log_dir,
                            [zxid](Zxid first, bool present) { return present && first > zxid; });
}

Status unmark_absent_logs(FileSystem& fs, const std::string& snapshot_dir, const std::string& log_dir) {
  return remove_log_markers(fs, snapshot_dir, log_dir, [](Zxid, bool present) { return !present; });
}

Result<std::optional<Zxid>> find_missing_log(FileSystem& fs, const std::string& snapshot_dir,
                                             const std::string& log_dir, Zxid zxid) {
  KZ_TRY(const auto markers, list_by_zxid(fs, snapshot_dir, kLogMarkerPrefix));
  KZ_TRY(const auto logs, list_by_zxid(fs, log_dir, kLogPrefix));
  std::vector<NamedFile> known;
  std::ranges::merge(markers, logs, std::back_inserter(known), {}, &NamedFile::zxid, &NamedFile::zxid);
  for (const NamedFile& file : logs_from(std::move(known), zxid + 1)) {
    if (!lists_zxid(logs, file.zxid)) return file.zxid;
  }
  return std::nullopt;
}

}  // namespace kz::storage::zk
