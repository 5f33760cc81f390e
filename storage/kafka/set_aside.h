// Set-aside data: records that a replica had to remove from its log but that an operator may still want. They are kept
// in subdirectories of the partition's directory, which Apache Kafka ignores:
//   set-aside-offsets-<first>-<end>/        the offsets [first, end), truncated although some of them were committed
//   set-aside-tail-<first>-<end>/           valid batches that any other truncation has removed
//   set-aside-tail-<first>-<end>-recovery/  valid batches that recovery has removed, because they follow corrupt data
// A replica cannot tell whether a tail was acknowledged: its high watermark lags behind the leader's, and acks=1 does
// not wait for it. Most tails were not, or are replicated again, so they raise no alert and expire with the topic's
// retention. The other two kinds are reported, and stay until the operator replays or dismisses them, which turns them
// into tails. All kinds outlive their replica (kept_set_aside.h), but not their topic.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/ports/log.h"
#include "storage/kafka/segment.h"

namespace kz::storage {

inline constexpr std::string_view kSetAsideOffsetsPrefix = "set-aside-offsets-";
inline constexpr std::string_view kSetAsideTailPrefix = "set-aside-tail-";
// A file in a set-aside subdirectory. `kz set-aside` creates it when it has replayed all records.
inline constexpr const char* kReplayedName = "replayed";

enum class SetAsideKind : uint8_t { kCommitted, kTail, kRecoveryTail };

struct SetAsideName {
  SetAsideKind kind = SetAsideKind::kTail;
  Offset first = 0;  // the records below it had been deleted when the batches were saved
  Offset end = 0;
  bool is_reported() const { return kind != SetAsideKind::kTail; }
};
// Returns nullopt unless `name` is that of a set-aside subdirectory.
std::optional<SetAsideName> parse_set_aside_name(std::string_view name);

// The set-aside subdirectories of one partition.
struct SetAsideDirectories {
  std::vector<std::string> reported;  // their names
  int32_t others = 0;
  // Adds `name` if it names a set-aside subdirectory, and returns whether it does.
  bool add(std::string_view name);
  bool empty() const { return reported.empty() && others == 0; }
};
Result<SetAsideDirectories> list_set_aside(FileSystem& fs, const std::string& dir);

// Calls `each` for every batch with a valid CRC in a segment file from `position` on. After invalid bytes, it searches
// for the next batch. `base` is the segment's base offset. Stops at the first error of `each` or of a read.
Status for_each_valid_batch(File& file, Offset base, int64_t position,
                            const std::function<Status(const BatchScan::Batch&)>& each);
Status for_each_valid_batch(Segment& segment, int64_t position,
                            const std::function<Status(const BatchScan::Batch&)>& each);
// The same for all segments in the set-aside subdirectory `path`, in offset order.
Status for_each_saved_batch(FileSystem& fs, const std::string& path,
                            const std::function<Status(const BatchScan::Batch&)>& each);

// Saves the valid batches of `segments` (not empty), from `position` in the first one on, before they are removed from
// the log in `dir`. Returns the new subdirectory, which is durable, or "" if there is no such batch. The first
// segment's batches are copied because it is truncated in place; the other segments are hard-linked where possible. On
// an error nothing is left behind. Fails with kDiskFull if the copy would take more than half of the free space.
// Records below `log_start` have been deleted, so the name of the subdirectory excludes them.
Result<std::string> set_aside_segments(FileSystem& fs, const std::string& dir, SetAsideKind kind,
                                       std::span<const std::shared_ptr<Segment>> segments, int64_t position,
                                       Offset log_start = 0);

// Ends the report of the subdirectory `path` by renaming it to a tail. Returns the new
// path. The broker may be running.
Result<std::string> dismiss_set_aside(FileSystem& fs, const std::string& path);

// Deletes the tails in `dir` that are older than retention.ms, or than a week if there is no retention time. Also
// deletes the oldest tails while all tails together exceed retention.bytes, but not the newest.
Status expire_set_aside(FileSystem& fs, const std::string& dir, int64_t now_ms, const LogConfig& config);

}  // namespace kz::storage
