// An entry of a segment's transaction index. The file format is in storage/kafka/txn_index.h.
#pragma once
#include "core/base/ids.h"

namespace kz::log_state {

struct AbortedEntry {
  int64_t producer_id = -1;
  Offset first_offset = 0;
  Offset last_offset = 0;  // offset of the abort marker
  Offset last_stable_offset = 0;
  friend bool operator==(const AbortedEntry&, const AbortedEntry&) = default;
};

}  // namespace kz::log_state
