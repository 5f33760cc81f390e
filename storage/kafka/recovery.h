// Loads and recovers the log in a partition directory. After a clean shutdown the files are trusted. Otherwise every
// segment from the recovery point on is scanned, the log is truncated where records are missing, and the indexes,
// leader epochs and producer state are rebuilt. The topic's configuration has no say in which records are kept.
// Source: LogLoader.scala, LogSegment.recover @ 3.4.0.
#pragma once
#include <functional>
#include <string>

#include "storage/kafka/log.h"

namespace kz::storage {

struct LoadOptions {
  bool clean_shutdown = false;
  Offset log_start_checkpoint = 0;
  Offset recovery_point = 0;
  LogConfig config;
  int64_t now_ms = 0;
  int64_t producer_expiration_ms = 86'400'000;
  std::shared_ptr<log_state::ProducerBudget> producer_budget{};  // optional
};

// Loads the log in an existing directory, which may be empty. Corrupt data is repaired and is not an error. The caller
// should treat an I/O error as a log directory failure.
Result<LogState> load_log(FileSystem& fs, const std::string& dir, const TopicPartition& tp, const LoadOptions& options);

// Creates the directory and an empty log in it.
Result<LogState> create_log(FileSystem& fs, const std::string& dir, const TopicPartition& tp, int64_t now_ms,
                            int64_t producer_expiration_ms, int64_t preallocate_bytes = 0);

// Scans a segment, truncates it at the first incomplete or invalid batch, and rebuilds its indexes. Advances
// `producers` from the segment's base offset to its end. Returns the number of bytes truncated.
// `before_truncation` receives the position and the offset at which the valid batches end.
using BeforeTruncation = std::function<Status(int64_t position, Offset end)>;
Result<int64_t> recover_segment(Segment& segment, const LoadOptions& options, log_state::EpochCache& epochs,
                                log_state::ProducerStateTable& producers, const BeforeTruncation& before_truncation);

// Returns the logger for loading and recovery.
const log::Logger& loader_log();

}  // namespace kz::storage
