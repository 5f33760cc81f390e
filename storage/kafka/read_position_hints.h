// ReadPositionHints caches the file positions of recently used batch boundaries. A sequential reader starts where its
// previous read ended, so a hit saves an index lookup and a header scan.
#pragma once
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/base/ids.h"

namespace kz::storage {

// The batch that starts at `offset` is at byte `position` of the segment with base offset `segment`.
struct ReadPositionHint {
  Offset offset = -1;
  Offset segment = -1;
  int64_t position = 0;
};

// Keeps the 16 latest hints. Not thread-safe: guarded by the log's mutex.
class ReadPositionHints {
 public:
  std::optional<int64_t> find(Offset offset, Offset segment) const {
    for (const ReadPositionHint& hint : hints_)
      if (hint.offset == offset && hint.segment == segment) return hint.position;
    return std::nullopt;
  }

  void add(const ReadPositionHint& hint) {
    if (!find(hint.offset, hint.segment)) hints_[next_++ % hints_.size()] = hint;
  }

  // Must be called whenever segments are truncated, replaced or deleted.
  void clear() { hints_.fill({}); }

 private:
  std::array<ReadPositionHint, 16> hints_;
  size_t next_ = 0;
};

}  // namespace kz::storage
