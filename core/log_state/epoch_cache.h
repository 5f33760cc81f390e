// EpochCache maps each leader epoch of a log to its start offset (KIP-101, KIP-279).
// Source: LeaderEpochFileCache.scala @ 3.4.0.
// Format of leader-epoch-checkpoint: "0\n<count>\n", then one "epoch offset\n" per entry.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/ports/log.h"

namespace kz::log_state {

struct EpochEntry {
  LeaderEpoch epoch = 0;
  Offset start_offset = 0;
  friend bool operator==(const EpochEntry&, const EpochEntry&) = default;
};

// Entries strictly ascend in both epoch and offset. Not thread-safe: guarded by the log's mutex.
class EpochCache {
 public:
  // Adds an entry and removes any that conflict with it. Returns true if the cache changed and must be checkpointed.
  bool assign(LeaderEpoch epoch, Offset start_offset);
  std::optional<EpochEntry> latest() const;
  // Returns the largest known epoch <= `epoch` and its end offset, or {-1, -1} if it is unknown. The latest epoch ends
  // at the log end offset.
  EpochEnd end_offset_for(LeaderEpoch epoch, Offset log_end_offset) const;
  // Returns the epoch of the record at `offset`, or -1 if it is unknown.
  LeaderEpoch epoch_for(Offset offset) const;
  // These return true if the cache changed.
  bool truncate_from_end(Offset end_offset);      // removes entries that start at or after end_offset
  bool truncate_from_start(Offset start_offset);  // makes the first entry start at start_offset
  bool clear();
  bool empty() const { return entries_.empty(); }
  const std::vector<EpochEntry>& entries() const { return entries_; }

  std::string to_text() const;
  static Result<EpochCache> parse(std::string_view text);

 private:
  std::vector<EpochEntry> entries_;
};

}  // namespace kz::log_state
