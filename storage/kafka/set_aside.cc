#include "storage/kafka/set_aside.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <ranges>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/corruption.h"
#include "core/base/log.h"
#include "core/base/saturating_add.h"
#include "core/kafka/record/batch.h"
#include "core/kafka/record/legacy.h"
#include "core/text/number.h"
#include "storage/kafka/names.h"

namespace kz::storage {

namespace {

constexpr int64_t kTailRetentionMs = int64_t{7} * 24 * 3600 * 1000;
constexpr std::string_view kRecoveryTailSuffix = "-recovery";

// Whether the file starts with a message of magic 0 or 1. Those formats rarely follow v2 batches.
Result<bool> starts_with_legacy_message(File& file) {
  std::array<std::byte, kafka::kMagicPosition + 1> start{};
  KZ_RETURN_IF_ERROR(file.pread(start, 0));
  return start != decltype(start){} && kafka::magic_at(Bytes(start)) != 2;
}

// Returns the first position at or after `position` that is not in a hole, as far as the file system can tell.
int64_t next_data(const File& file, int64_t position, int64_t size) {
  const int64_t data = ::lseek(file.fd(), position, SEEK_DATA);
  if (data >= 0) return data;
  return errno == ENXIO ? size : position;
}

// Returns the first header at or after `position` that fits the segment and ends within the file. Any zero byte could
// be the magic of an old format, so those are only sought in a segment that has them.
Result<std::optional<BatchInfo>> find_batch_header(File& file, Offset base, int64_t position, int64_t size) {
  KZ_TRY(const bool legacy, starts_with_legacy_message(file));
  constexpr std::string_view kAllMagics("\0\1\2", 3);
  std::vector<std::byte> chunk(64 << 10);
  for (;;) {
    KZ_TRY(const size_t got, file.pread(chunk, position));

    // Each position with a possible magic byte is a candidate. Chunks overlap, so that no header is split.
    const size_t header_bytes = got < chunk.size() ? kafka::kLegacyMinimumSize : kafka::kBatchHeaderSize;
    if (got < header_bytes) return std::nullopt;
    const size_t candidates = got - header_bytes + 1;
    const std::string_view magics = as_text(Bytes(chunk).subspan(kafka::kMagicPosition, candidates));
    for (size_t at = 0;
         (at = legacy ? magics.find_first_of(kAllMagics, at) : magics.find('\2', at)) != std::string_view::npos; ++at) {
      const auto info = parse_batch_info(Bytes(chunk).subspan(at, got - at), position + static_cast<int64_t>(at));
      if (!info) continue;
      const bool in_offset_range = info->base_offset >= base && info->base_offset - base <= INT32_MAX;
      if (in_offset_range && info->size <= size - info->position) return *info;
    }
    position += static_cast<int64_t>(candidates);
    // Preallocated space is a hole. A header begins with zeros, so it may begin before the next data.
    position = std::max(position, next_data(file, position, size) - static_cast<int64_t>(kafka::kBatchHeaderSize));
  }
}

// An earlier truncation of the same offsets may have saved other records.
std::string unused_set_aside_path(FileSystem& fs, const std::string& stem) {
  std::string path = stem;
  for (int n = 2; fs.exists(path); ++n) path = fmt::format("{}-{}", stem, n);
  return path;
}

}  // namespace

Status for_each_valid_batch(File& file, Offset base, int64_t position,
                            const std::function<Status(const BatchScan::Batch&)>& each) {
  KZ_TRY(const int64_t size, file.size());
  // Record values can imitate headers. The budget keeps the cost of checking their CRCs linear.
  for (int64_t budget_bytes = 16 * size; position < size && budget_bytes > 0;) {
    constexpr size_t kReadAheadBytes = 4096;
    BatchScan scan(file, position, size, kReadAheadBytes);
    auto batch = scan.next(CrcCheck::kVerify);
    for (; batch && *batch; batch = scan.next(CrcCheck::kVerify)) KZ_RETURN_IF_ERROR(each(**batch));
    if (!batch && !is_corruption(batch.error())) return std::unexpected(batch.error());

    // The scan has stopped, at the end or at invalid bytes. Continue at the next plausible header.
    KZ_TRY(const auto header, find_batch_header(file, base, scan.position() + 1, size));
    if (!header) break;
    position = header->position;
    budget_bytes -= header->size;
  }
  return {};
}

Status for_each_valid_batch(Segment& segment, int64_t position,
                            const std::function<Status(const BatchScan::Batch&)>& each) {
  KZ_TRY(const auto file, segment.file().pin());  // holes are found through the file descriptor
  return for_each_valid_batch(*file, segment.base(), position, each);
}

Status for_each_saved_batch(FileSystem& fs, const std::string& path,
                            const std::function<Status(const BatchScan::Batch&)>& each) {
  KZ_TRY(auto names, fs.list(path));
  std::ranges::sort(names);
  for (const std::string& name : names) {
    const auto base = offset_of_file(name);
    if (!base || !name.ends_with(kLogSuffix)) continue;
    KZ_TRY(const auto file, fs.open(path + "/" + name, OpenMode::kRead));
    KZ_RETURN_IF_ERROR(for_each_valid_batch(*file, *base, 0, each));
  }
  return {};
}

std::optional<SetAsideName> parse_set_aside_name(std::string_view name) {
  SetAsideName parsed;
  if (name.starts_with(kSetAsideOffsetsPrefix)) {
    parsed.kind = SetAsideKind::kCommitted;
    name.remove_prefix(kSetAsideOffsetsPrefix.size());
  } else if (name.starts_with(kSetAsideTailPrefix)) {
    if (name.contains(kRecoveryTailSuffix)) parsed.kind = SetAsideKind::kRecoveryTail;
    name.remove_prefix(kSetAsideTailPrefix.size());
  } else {
    return std::nullopt;
  }
  // An operator's copy may lack the offsets.
  parsed.first = std::max<Offset>(take_integer<Offset>(name).value_or(0), 0);
  if (name.starts_with('-')) parsed.end = leading_integer<Offset>(name.substr(1)).value_or(0);
  return parsed;
}

bool SetAsideDirectories::add(std::string_view name) {
  const auto parsed = parse_set_aside_name(name);
  if (!parsed) return false;
  if (parsed->is_reported())
    reported.emplace_back(name);
  else
    ++others;
  return true;
}

Result<SetAsideDirectories> list_set_aside(FileSystem& fs, const std::string& dir) {
  KZ_TRY(auto names, fs.list(dir));
  std::ranges::sort(names);
  SetAsideDirectories found;
  for (const std::string& name : names) found.add(name);
  return found;
}

Result<std::string> set_aside_segments(FileSystem& fs, const std::string& dir, SetAsideKind kind,
                                       std::span<const std::shared_ptr<Segment>> segments, int64_t position,
                                       Offset log_start) {
  KZ_ASSERT(!segments.empty() && segments.front() != nullptr);
  Segment& partial = *segments.front();

  // Find the offsets [first, end) of the valid batches, for the name of the subdirectory.
  Offset first = INT64_MAX;
  Offset end = 0;
  int64_t valid_bytes = 0;
  const auto extend = [&](const BatchScan::Batch& batch) {
    valid_bytes += batch.info.size;
    first = std::clamp<Offset>(batch.info.base_offset, 0, first);
    end = std::max(end, saturating_add(batch.info.last_offset, 1));
    return Status{};
  };
  KZ_RETURN_IF_ERROR(for_each_valid_batch(partial, position, extend));
  const bool copies = valid_bytes > 0;

  // A copy that fills the disk, even briefly, would fail the appends to other logs and take the directory offline.
  // `space->second` is the number of usable bytes.
  if (const auto space = fs.space(dir); copies && space && space->second / 2 < valid_bytes)
    return fail(Errc::kDiskFull, "free bytes needed to set records aside", 2 * valid_bytes);

  // The later segments are saved whole. Only the last one that has a valid batch needs a scan to find the end.
  const auto whole = segments.subspan(1);
  for (const auto& segment : std::views::reverse(whole)) {
    if (end > segment->base()) first = std::min(first, segment->base());
    if (end <= segment->base()) KZ_RETURN_IF_ERROR(for_each_valid_batch(*segment, 0, extend));
  }
  if (valid_bytes == 0 || (log_start > 0 && end <= log_start)) return std::string();
  first = std::max(first, log_start);

  const std::string_view prefix = kind == SetAsideKind::kCommitted ? kSetAsideOffsetsPrefix : kSetAsideTailPrefix;
  const std::string_view suffix = kind == SetAsideKind::kRecoveryTail ? kRecoveryTailSuffix : "";
  const std::string target = unused_set_aside_path(fs, fmt::format("{}/{}{}-{}{}", dir, prefix, first, end, suffix));

  const auto save = [&]() -> Status {
    KZ_RETURN_IF_ERROR(fs.create_directories(target));
    if (copies) {
      KZ_TRY(const auto copy,
             fs.open(target + "/" + segment_file_name(partial.base(), kLogSuffix), OpenMode::kTruncate));
      int64_t size = 0;
      const auto write = [&](const BatchScan::Batch& batch) {
        return copy->pwrite(batch.bytes, std::exchange(size, size + batch.info.size));
      };
      KZ_RETURN_IF_ERROR(for_each_valid_batch(partial, position, write));
      KZ_RETURN_IF_ERROR(copy->sync());
    }
    // link_or_copy() also syncs the file's data, so only the directories remain to be synced.
    for (const auto& segment : whole) {
      const std::string name = "/" + segment_file_name(segment->base(), kLogSuffix);
      KZ_RETURN_IF_ERROR(fs.link_or_copy(dir + name, target + name));
    }
    KZ_RETURN_IF_ERROR(fs.sync_directory(target));
    return fs.sync_directory(dir);
  };
  if (const Status saved = save(); !saved) {
    (void)fs.remove_tree(target);
    return std::unexpected(saved.error());
  }
  return target;
}

Result<std::string> dismiss_set_aside(FileSystem& fs, const std::string& path) {
  const std::string dir = parent_directory(path);
  const SetAsideName name = parse_set_aside_name(path.substr(dir.size() + 1)).value();
  const std::string target =
      unused_set_aside_path(fs, fmt::format("{}/{}{}-{}", dir, kSetAsideTailPrefix, name.first, name.end));
  KZ_RETURN_IF_ERROR(fs.rename(path, target));
  return target;
}

Status expire_set_aside(FileSystem& fs, const std::string& dir, int64_t now_ms, const LogConfig& config) {
  const int64_t age_ms_max = config.del && config.retention_ms >= 0 ? config.retention_ms : kTailRetentionMs;
  const bool limits_size = config.del && config.retention_bytes >= 0;
  KZ_TRY(const auto names, fs.list(dir));
  const log::Logger logger("kafka.log.LogManager");

  // Delete by age first, and collect the remaining tails to which the size limit applies.
  std::vector<std::pair<int64_t, std::string>> tails;  // with their modification times
  for (const std::string& name : names) {
    if (const auto parsed = parse_set_aside_name(name); !parsed || parsed->is_reported()) continue;
    const std::string path = dir + "/" + name;
    KZ_TRY(const FileInfo info, fs.stat(path));
    if (info.mtime_ms < now_ms - age_ms_max) {
      KZ_RETURN_IF_ERROR(fs.remove_tree(path));
      logger.info("Deleted {}: it is older than {} ms", path, age_ms_max);
    } else if (limits_size) {
      tails.emplace_back(info.mtime_ms, path);
    }
  }

  // Add up the sizes from the newest tail on, and delete the tails beyond the limit.
  std::ranges::sort(tails, std::greater{});
  int64_t total_bytes = 0;
  for (const std::string& path : std::views::values(tails)) {
    KZ_TRY(const auto files, fs.list(path));
    for (const std::string& file : files) {
      KZ_TRY(const FileInfo info, fs.stat(path + "/" + file));
      total_bytes += info.size;
    }
    if (total_bytes <= config.retention_bytes || path == tails.front().second) continue;
    KZ_RETURN_IF_ERROR(fs.remove_tree(path));
    logger.info("Deleted {}: the set-aside tails exceed {} bytes", path, config.retention_bytes);
  }
  return {};
}

}  // namespace kz::storage
