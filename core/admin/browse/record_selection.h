// RecordSelection says which records of a topic a RecordScan reads.
#pragma once
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/admin/browse/record.h"
#include "core/admin/browse/record_filter.h"
#include "core/base/task.h"

namespace kz::admin {

// Runs a slice of a scan, on any thread. A slice decompresses and filters records for about 10 ms, but at least one
// batch. It owns its data, so it may outlive the task.
using SliceRunner = std::function<Task<void>(std::function<void()> slice)>;

struct RecordSelection {
  std::string topic{};
  std::vector<int32_t> partitions{};  // empty: all
  // Omits aborted transactions, and ends before the first open transaction (the last stable offset).
  bool read_committed = true;
  RecordFilter filter{};
  // The scan fails with kIllegalState at a record that would take more memory, before it filters or copies the record.
  size_t record_bytes_max = SIZE_MAX;
  // Leaves out such a record, or a batch that is too large to decompress, instead; see ScanProgress::left_out.
  bool skip_oversized = false;
  // A further condition, which is called within a slice. If it returns nullopt, the slice ends, and the next one starts
  // with the same record.
  std::function<std::optional<bool>(Record)> predicate{};
  // Without it, the slices run on the Client's executor.
  SliceRunner run_slice{};
  // If set, run_slice gets only the work that is worth a thread, and up to this many partitions at once. Excludes a
  // predicate.
  size_t workers = 0;
};

}  // namespace kz::admin
