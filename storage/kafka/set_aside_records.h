// SetAsideRecords creates, lists and expires the set-aside directories of an open log (set_aside.h).
#pragma once
#include "storage/kafka/log_job_queue.h"
#include "storage/kafka/log_segments.h"

namespace kz::storage {

// A member of Log. Thread-safe.
class SetAsideRecords {
 public:
  SetAsideRecords(LogSegments& segments, SetAsideDirectories found)
      : segments_(segments), set_aside_(std::move(found)) {}

  // Saves the records from `offset` on. With kCommitted, reports those below `committed_end` as possibly lost.
  Status save_from(Offset offset, SetAsideKind kind, Offset committed_end) KZ_REQUIRES(&LogJobQueue::job_mutex_);
  // The paths of the set-aside directories whose records may have been committed. Performs no I/O.
  std::vector<std::string> committed() const KZ_EXCLUDES(&LogSegments::mutex_);
  bool empty() const KZ_EXCLUDES(&LogSegments::mutex_);  // whether there is no set-aside data of any kind
  Status refresh() KZ_REQUIRES(&LogJobQueue::job_mutex_) KZ_EXCLUDES(&LogSegments::mutex_);  // lists the directory
  // Applies retention to set-aside data, and warns about the committed records.
  void review(const LogConfig& config, Now now) KZ_REQUIRES(&LogJobQueue::job_mutex_);

 private:
  LogSegments& segments_;
  SetAsideDirectories set_aside_ KZ_GUARDED_BY(segments_.mutex_);
};

}  // namespace kz::storage
