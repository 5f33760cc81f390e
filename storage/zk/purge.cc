#include "storage/zk/purge.h"

#include "storage/zk/file_names.h"
#include "storage/zk/log_markers.h"
#include "storage/zk/snapshot.h"
#include "storage/zk/txn_log.h"

namespace kz::storage::zk {

Result<int> purge(FileSystem& fs, const std::string& log_dir, const std::string& snapshot_dir, int keep,
                  const PurgeReport& report) {
  if (keep < kSnapshotsKeptMin) return fail(Errc::kInvalidArgument, "count should be greater than or equal to 3", keep);

  KZ_TRY(const auto snapshots, list_by_zxid(fs, snapshot_dir, kSnapshotPrefix));
  Zxid oldest = -1;
  int found = 0;
  for (auto it = snapshots.rbegin(); it != snapshots.rend() && found < keep; ++it) {
    if (!looks_complete(fs, snapshot_dir + "/" + it->name).value_or(false)) continue;
    oldest = it->zxid;
    ++found;
  }
  if (found == 0) return 0;

  KZ_TRY(const auto logs, list_by_zxid(fs, log_dir, kLogPrefix));
  const auto needed = logs_from(logs, oldest);
  std::vector<std::string> to_remove;
  for (const auto& log : logs) {
    if (needed.empty() || log.zxid < needed.front().zxid) to_remove.push_back(log_dir + "/" + log.name);
  }

  // Also remove the saved tails (cut.*) of the purged logs.
  KZ_TRY(const auto names, fs.list(log_dir));
  for (const auto& name : names) {
    if (!name.starts_with(kSavedTailPrefix)) continue;
    const auto zxid = zxid_of_name(std::string_view(name).substr(kSavedTailPrefix.size()), kLogPrefix);
    if (zxid && !needed.empty() && *zxid < needed.front().zxid) to_remove.push_back(log_dir + "/" + name);
  }

  KZ_TRY(auto aged, list_by_zxid(fs, snapshot_dir, std::string(kSavedTailPrefix) + std::string(kSnapshotPrefix)));
  aged.insert(aged.end(), snapshots.begin(), snapshots.end());
  for (const auto& snapshot : aged) {
    if (snapshot.zxid < oldest) to_remove.push_back(snapshot_dir + "/" + snapshot.name);
  }

  int removed = 0;
  for (const auto& path : to_remove) {
    KZ_TRY(const FileInfo info, fs.stat(path));
    const Status gone = fs.remove(path);
    report(path, info, gone);
    if (gone) ++removed;
  }

  // The markers of the purged logs precede a log that stays, so recovery ignores any that remain.
  KZ_TRY(const auto markers, list_by_zxid(fs, snapshot_dir, kLogMarkerPrefix));
  for (const auto& marker : markers) {
    if (!needed.empty() && marker.zxid < needed.front().zxid && needed.front().zxid <= oldest)
      (void)fs.remove(snapshot_dir + "/" + marker.name);
  }
  return removed;
}

}  // namespace kz::storage::zk
