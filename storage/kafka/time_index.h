// TimeIndex (%020d.timeindex) is a sparse map from the largest timestamp so far to the offset that has it.
// Source: TimeIndex.scala @ 3.4.0. An entry has 12 bytes: int64 timestamp, int32 offset - base. Both fields ascend.
#pragma once
#include "core/base/ids.h"
#include "storage/kafka/index_file.h"

namespace kz::storage {

struct TimeEntry {
  int64_t timestamp = -1;
  Offset offset = 0;
};

// Has the same thread rules as IndexFile.
class TimeIndex {
 public:
  static constexpr size_t kEntrySize = 12;
  TimeIndex(FileSystem& fs, std::string path, Offset base) : file_(fs, std::move(path), kEntrySize), base_(base) {
    last_ = {-1, base};
  }

  // Like IndexFile::open(). Also fails with kCorrupt if the last entry precedes the first one or the base offset.
  Status open();
  Status create(bool fresh);
  // Appends an entry if `timestamp` is greater than the last one.
  Status maybe_append(int64_t timestamp, Offset offset);
  // Returns the last entry at or before `timestamp`, or {-1, base} if there is none.
  TimeEntry lookup(int64_t timestamp) const;
  TimeEntry last() const { return last_; }
  size_t count() const { return file_.count(); }
  // One slot is reserved for the entry that is written when the segment rolls.
  bool full(int64_t max_bytes) const { return count() + 1 >= static_cast<size_t>(max_bytes) / kEntrySize; }
  Status truncate_to(Offset offset);
  IndexFile& file() { return file_; }

 private:
  Status reload_last();
  IndexFile file_;
  const Offset base_;
  TimeEntry last_;
};

}  // namespace kz::storage
