#include "storage/kafka/set_aside.h"

#include <fmt/format.h>

#include "core/base/check.h"
#include "core/base/log.h"
#include "storage/kafka/names.h"

namespace kz::storage {

bool SetAsideCounts::add(std::string_view name) {
  const bool truncation = name.starts_with(kSetAsideOffsetsPrefix);
  const bool topic = name.starts_with(kSetAsideTopicPrefix);
  truncations += truncation ? 1 : 0;
  topics += topic ? 1 : 0;
  return truncation || topic;
}

Result<std::string> set_aside_segments(FileSystem& fs, const std::string& dir,
                                       std::span<const std::shared_ptr<Segment>> segments, Offset first, Offset end) {
  KZ_ASSERT(!segments.empty() && segments.front() != nullptr);
  // An earlier truncation of the same offsets may have saved other records.
  const std::string stem = fmt::format("{}/{}{}-{}", dir, kSetAsideOffsetsPrefix, first, end);
  std::string target = stem;
  for (int n = 2; fs.exists(target); ++n) target = fmt::format("{}-{}", stem, n);

  const auto save = [&]() -> Status {
    KZ_CHECK(fs.create_directories(target));
    for (const auto& segment : segments) {
      const std::string name = "/" + segment_file_name(segment->base(), kLogSuffix);
      KZ_CHECK(segment == segments.front() ? fs.copy_file(dir + name, target + name)
                                           : fs.link_or_copy(dir + name, target + name));
    }
    KZ_CHECK(fs.sync_directory(target));
    return fs.sync_directory(dir);
  };
  if (const Status saved = save(); !saved) {
    (void)fs.remove_tree(target);
    return std::unexpected(saved.error());
  }
  return target;
}

Result<SetAsideCounts> expire_set_aside(FileSystem& fs, const std::string& dir,
                                        std::optional<int64_t> expire_before_ms) {
  KZ_TRY(const auto names, fs.list(dir));
  SetAsideCounts left;
  for (const std::string& name : names) {
    if (!SetAsideCounts().add(name)) continue;
    const std::string path = dir + "/" + name;
    KZ_TRY(const FileInfo info, fs.stat(path));
    if (expire_before_ms && info.mtime_ms < *expire_before_ms) {
      KZ_CHECK(fs.remove_tree(path));
      log::Logger("kafka.log.LogManager").info("Deleted {}: it is older than retention.ms", path);
    } else {
      left.add(name);
    }
  }
  return left;
}

}  // namespace kz::storage
