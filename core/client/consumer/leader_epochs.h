// LeaderEpochs remembers the leader epochs of the records that a consumer has fetched from one partition. A position is
// only unambiguous together with the epoch of the record before it, because an unclean election reuses offsets.
// Source: KIP-320.
// Owned by Consumer. Not thread-safe.
#pragma once
#include <algorithm>
#include <iterator>
#include <map>

#include "core/base/ids.h"
#include "core/kafka/record/batch.h"

namespace kz::client {

class LeaderEpochs {
 public:
  // Returns the epoch of the record before `offset`, or -1 if it is unknown.
  LeaderEpoch before(Offset offset) const {
    const auto next = starts_.lower_bound(offset);
    return next == starts_.begin() ? -1 : std::prev(next)->second;
  }

  // Forgets everything but the epoch of the record before `offset`.
  void restart(Offset offset, LeaderEpoch epoch) { starts_ = {{offset - 1, epoch}}; }

  // Adds the complete batches of a fetch response. A log that was restored into a new cluster can have epochs above
  // `leader_epoch`. The leader would reject those, so they count as unknown.
  void add(Bytes records, LeaderEpoch leader_epoch) {
    kafka::BatchIterator batches(records);
    while (const auto bytes = batches.next()) {
      const kafka::BatchView batch(*bytes);
      const bool known = kafka::magic_at(*bytes) >= 2 && batch.leader_epoch() <= leader_epoch;
      const LeaderEpoch epoch = known ? batch.leader_epoch() : -1;
      // The first batch can begin before the fetch offset, and thus before the last entry.
      const auto [last_start, last_epoch] = *starts_.rbegin();
      if (epoch != last_epoch) starts_[std::max(batch.base_offset(), last_start + 1)] = epoch;
    }
  }

  // Forgets what only the positions below `offset` need.
  void trim(Offset offset) {
    const auto next = starts_.lower_bound(offset);
    if (next != starts_.begin()) starts_.erase(starts_.begin(), std::prev(next));
  }

 private:
  std::map<Offset, LeaderEpoch> starts_{{-1, -1}};  // never empty;  the first known offset of each epoch
};

}  // namespace kz::client
