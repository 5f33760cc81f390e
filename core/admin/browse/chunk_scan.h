// ChunkScan decompresses and filters what one fetch returned for one partition, and adds the matches to a
// PartitionScan. It does no I/O. For RecordSelection::run_slice it works on a copy of the PartitionScan, so that its
// slices can run on any thread, one at a time, and outlive the scan.
#pragma once
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "core/admin/browse/partition_scan.h"
#include "core/admin/browse/record_selection.h"
#include "core/base/executor.h"

namespace kz::admin {

inline constexpr size_t kLeftOutNamedMax = 10;  // see ScanProgress::left_out

class ChunkScan {
 public:
  // `reused` may be null.
  ChunkScan(std::shared_ptr<const RecordSelection> selection, PartitionScan& scanned, client::FetchedChunk chunk,
            std::unique_ptr<client::RecordReader> reused);
  // Call it until `result` is set. Uses only Executor::clock().
  void run_slice(const Executor& clock);

  std::optional<PartitionScan> copy;  // set if the slices belong on another thread
  PartitionScan& partition;
  std::unique_ptr<client::RecordReader> reader;
  std::optional<AdminResult<void>> result;
  int64_t records_scanned = 0, bytes_scanned = 0;
  std::set<std::string> oversized;

 private:
  // Returns nullopt if the predicate does, or after it has set `result` to an error.
  std::optional<bool> matches(const client::ConsumedRecord& record);
  struct WholeBatch {
    kafka::RecordIterator end;
    kafka::RecordView last;
    int64_t records = 1;
  };
  // Returns nullopt unless `first` begins a batch that the partition can keep as it is.
  std::optional<WholeBatch> whole_batch(const client::ConsumedRecord& first) const;
  void note_oversized(Offset offset, const std::string& what);

  const std::shared_ptr<const RecordSelection> selection_;
  const client::FetchedChunk chunk_;
  Offset next_;  // where the next slice starts
};

}  // namespace kz::admin
