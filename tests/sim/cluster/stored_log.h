// Reads what a simulated disk holds of a partition. It shares no code with the broker's recovery, which it checks.
#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/base/topic_partition.h"
#include "core/kafka/record/batch.h"
#include "tests/sim/lib/sim_disk.h"

namespace kz::sim {

using StoredLog = std::map<Offset, std::string>;  // whole batches, by base offset

// Returns the batches of each segment file up to its first invalid one. Causes no disk faults.
StoredLog read_stored_log(SimDisk& disk, const TopicPartition& tp);
StoredLog read_stored_log(SimDisk& disk, const std::string& directory);
// Returns the path of a segment that has more than zeros after its valid batches, or "".
std::string find_invalid_segment(SimDisk& disk, const std::string& directory);
// Returns the partition's directories, the most recent log first. An interrupted move can leave two.
std::vector<std::string> log_directories(SimDisk& disk, const TopicPartition& tp);
// Returns each directory with segments of the partition, also future replicas and what is set aside, unless it is
// scheduled for deletion.
std::set<std::string> directories_with_records(SimDisk& disk, const TopicPartition& tp);
// Returns the paths of all files below `directory`, sorted. The root is "". Causes no disk faults.
std::vector<std::string> files_below(SimDisk& disk, const std::string& directory);

// Whether both are the same batch, of which compaction may have removed records.
bool same_origin(std::string_view one, std::string_view other);

// Calls visit(key, offset, value) for each record of an uncompressed batch.
template <class F>
void each_record(Bytes batch, F visit) {
  const kafka::BatchView view(batch);
  kafka::RecordIterator records(view, view.body());
  kafka::RecordView record;
  while (records.next(record))
    visit(std::string(as_text(record.key)), record.offset, std::string(as_text(record.value)));
}

}  // namespace kz::sim
