// Cursor: a position between the records of a topic, and its text form for URLs. Pure functions.
//
//   cursor := ("f" | "b") [entry ("." entry)*]     forward or backward
//   entry  := [partition "_"] offset               base 36; without a partition, the one after the previous entry's
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/admin/error.h"

namespace kz::admin {

enum class Direction : uint8_t {
  kForward,   // oldest first
  kBackward,  // newest first
};

// An offset for each partition. A missing partition, such as one that was added later, counts as offset 0.
using OffsetsByPartition = std::map<int32_t, Offset>;

struct Cursor {
  // kForward continues with the records at or after the offsets, and kBackward with those before them.
  Direction direction = Direction::kForward;
  OffsetsByPartition offsets{};  // none is negative

  // Uses only the characters 0-9, a-z, '.' and '_'.
  std::string text() const;
  // Fails with kInvalidArgument.
  static AdminResult<Cursor> parse(std::string_view encoded);
  bool operator==(const Cursor&) const = default;
};

}  // namespace kz::admin
