// Set-aside data: records that a replica had to remove from its log but that an operator may still want. They are kept
// in subdirectories of the partition's directory, which Apache Kafka ignores:
//   set-aside-offsets-<first>-<end>/        the offsets [first, end), truncated although some of them were committed
//   set-aside-tail-<first>-<end>/           valid batches that any other truncation has removed
//   set-aside-tail-<first>-<end>-recovery/  valid batches that recovery has removed, because they follow corrupt data
// A replica cannot tell whether a tail was acknowledged: its high watermark lags behind the leader's, and acks=1 does
// not wait for it. Most tails were not, or are replicated again, so only the first kind raises an alert.
// The first kind stays until the operator replays or dismisses it, which turns it into a tail. Tails are deleted
// retention.ms after they were created. Both are deleted with the replica.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "storage/kafka/segment.h"

namespace kz::storage {

inline constexpr std::string_view kSetAsideOffsetsPrefix = "set-aside-offsets-";
inline constexpr std::string_view kSetAsideTailPrefix = "set-aside-tail-";

enum class SetAsideKind : uint8_t { kCommitted, kTail, kRecoveryTail };

// The set-aside subdirectories of one partition.
struct SetAsideDirectories {
  std::vector<std::string> committed;  // their names
  int32_t others = 0;
  // Adds `name` if it names a set-aside subdirectory, and returns whether it does.
  bool add(std::string_view name);
};

// Calls `each` for every batch with a valid CRC in a segment file from `position` on. After invalid bytes, it searches
// for the next batch. `base` is the segment's base offset. Stops at the first error of `each` or of a read.
Status for_each_valid_batch(File& file, Offset base, int64_t position,
                            const std::function<Status(const BatchScan::Batch&)>& each);
Status for_each_valid_batch(Segment& segment, int64_t position,
                            const std::function<Status(const BatchScan::Batch&)>& each);

// Saves the valid batches of `segments` (not empty), from `position` in the first one on, before they are removed from
// the log in `dir`. Returns the new subdirectory, which is durable, or "" if there is no such batch. The first
// segment's batches are copied because it is truncated in place; the other segments are hard-linked where possible. On
// an error nothing is left behind. Fails with kDiskFull if the copy would take more than half of the free space.
Result<std::string> set_aside_segments(FileSystem& fs, const std::string& dir, SetAsideKind kind,
                                       std::span<const std::shared_ptr<Segment>> segments, int64_t position);

// Ends the report of the subdirectory `path`, which holds committed records, by renaming it to a tail. Returns the new
// path. The broker may be running.
Result<std::string> dismiss_set_aside(FileSystem& fs, const std::string& path);

// Deletes the tails in `dir` that are older than `retention_ms`, or than a week if there is no retention time. Also
// deletes the oldest tails while all tails together exceed `retention_bytes`, but not the newest. A tail from
// recovery may be the only copy of acknowledged records, so only `retention_ms` deletes it.
Status expire_set_aside(FileSystem& fs, const std::string& dir, int64_t now_ms, std::optional<int64_t> retention_ms,
                        std::optional<int64_t> retention_bytes);

}  // namespace kz::storage
