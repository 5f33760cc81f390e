#include "storage/kafka/set_aside_records.h"

#include <algorithm>

#include "core/text/escape.h"
#include "storage/file_error.h"

namespace kz::storage {

Status SetAsideRecords::save_from(Offset offset, SetAsideKind kind, Offset committed_end) {
  const auto segments = segments_.list();
  auto first = std::ranges::upper_bound(segments, offset, {}, &Segment::base);
  if (first != segments.begin()) --first;
  KZ_TRY(const auto batch, (*first)->find(offset, (*first)->size()));
  const int64_t position = batch ? batch->position : (*first)->size();
  KZ_TRY(const std::string path, set_aside_segments(segments_.fs(), segments_.dir(), kind, {first, segments.end()},
                                                    position, segments_.start_offset()));
  if (path.empty()) return {};

  if (kind == SetAsideKind::kTail) {
    segments_.logger().info("Saved the records from offset {} on in {} before truncating them", offset, path);
  } else {
    segments_.logger().error(
        "Possible data loss: the leader does not have offsets {} to {}, which may have been acknowledged (the leader "
        "lost part of its log, or was elected uncleanly). Run `kz set-aside {}` to see this replica's copy, and "
        "add --replay to produce it again or --dismiss to accept the loss",
        offset, committed_end - 1, shell_quote_for_display(path));
  }

  MutexLock lock(segments_.mutex_);
  set_aside_.add(path.substr(path.rfind('/') + 1));
  return {};
}

std::vector<std::string> SetAsideRecords::committed() const {
  MutexLock lock(segments_.mutex_);
  std::vector<std::string> paths;
  for (const std::string& name : set_aside_.reported) paths.push_back(segments_.dir_locked() + "/" + name);
  return paths;
}

Status SetAsideRecords::refresh() {
  KZ_TRY(SetAsideDirectories found, list_set_aside(segments_.fs(), segments_.dir()));
  MutexLock lock(segments_.mutex_);
  set_aside_ = std::move(found);
  return {};
}

bool SetAsideRecords::empty() const {
  MutexLock lock(segments_.mutex_);
  return set_aside_.empty();
}

void SetAsideRecords::review(const LogConfig& config, Now now) {
  if (empty()) return;
  Status ok = expire_set_aside(segments_.fs(), segments_.dir(), now.wall_ms, config);
  if (ok) ok = refresh();
  if (!ok)
    return segments_.logger().warn("{}", explain("Cannot check the set-aside data in " + segments_.dir(), ok.error()));
  for (const std::string& path : committed())
    segments_.logger().warn(
        "Records that the partition has lost are saved in {}: replay or dismiss them with `kz set-aside`", path);
}

}  // namespace kz::storage
