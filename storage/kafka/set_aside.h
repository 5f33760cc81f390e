// Set-aside data: records that a replica had to remove from its log but that an operator may still want. They are kept
// in subdirectories of the partition's directory, which Apache Kafka ignores:
//   set-aside-offsets-<first>-<end>/  segments that held the committed offsets [first, end) before a truncation
//   set-aside-topic-<topic id>/       the whole log of a deleted topic that had the same name
// A subdirectory is deleted retention.ms after it was created, with the replica, or by the operator.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "storage/kafka/segment.h"

namespace kz::storage {

inline constexpr std::string_view kSetAsideOffsetsPrefix = "set-aside-offsets-";
inline constexpr std::string_view kSetAsideTopicPrefix = "set-aside-topic-";

// The number of set-aside subdirectories of one partition, by kind.
struct SetAsideCounts {
  int32_t truncations = 0;
  int32_t topics = 0;
  // Counts `name` if it names a set-aside subdirectory, and returns whether it does.
  bool add(std::string_view name);
};

// Saves `segments` (not empty) of the log in `dir` before it is truncated from `end` to `first`, and returns the new
// subdirectory, which is durable. The first segment is copied because it is truncated in place; the others are
// hard-linked where possible. On an error nothing is left behind.
Result<std::string> set_aside_segments(FileSystem& fs, const std::string& dir,
                                       std::span<const std::shared_ptr<Segment>> segments, Offset first, Offset end);

// Deletes the set-aside subdirectories of `dir` that were created before `expire_before_ms` (wall clock; nullopt: none)
// and counts the rest.
Result<SetAsideCounts> expire_set_aside(FileSystem& fs, const std::string& dir,
                                        std::optional<int64_t> expire_before_ms);

}  // namespace kz::storage
