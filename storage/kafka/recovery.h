// Loads and recovers the log in a partition directory. After a clean shutdown only the ends of the files are checked.
// Otherwise every segment from the recovery point on is scanned, the log is truncated where records are missing, and
// the indexes, leader epochs and producer state are rebuilt. The topic's configuration has no say in which records are
// kept. Source: LogLoader.scala, LogSegment.recover @ 3.4.0.
#pragma once
#include <string>

#include "core/log_state/epoch_cache.h"
#include "storage/kafka/producer_snapshot.h"
#include "storage/kafka/roll_marker.h"
#include "storage/kafka/segment_manifest.h"
#include "storage/kafka/set_aside.h"

namespace kz::storage {

// The initial state of a Log, as returned by load_log() or create_log().
struct LogState {
  std::string dir;
  TopicPartition tp;
  kafka::Uuid topic_id;
  SegmentMap segments;  // at least one
  Offset log_start_offset = 0;
  Offset recovery_point = 0;
  std::vector<RollMarker> roll_markers;  // oldest first
  Offset log_end_offset = 0;
  log_state::EpochCache epochs;
  bool epochs_changed = false;  // `epochs` differs from leader-epoch-checkpoint
  log_state::ProducerStateTable producers;
  Offset last_snapshot_offset = 0;
  SetAsideDirectories set_aside;
  std::vector<LogGap> gaps;
  SegmentManifest manifest;                  // as it is stored
  std::vector<Offset> overlapping_segments;  // the base offsets of those that end in a later segment
  bool created = false;                      // the directory is new
  bool directory_synced = false;             // the directory is unchanged since a clean shutdown
};

struct LoadOptions {
  bool clean_shutdown = false;
  Offset log_start_checkpoint = 0;
  Offset recovery_point = 0;
  LogConfig config;
  int64_t now_ms = 0;
  int64_t producer_expiration_ms = 86'400'000;
  std::shared_ptr<log_state::ProducerBudget> producer_budget{};  // optional
  Offset high_watermark = 0;                                     // from the checkpoint
};

// Loads the log in an existing directory, which may be empty. Corrupt data is repaired and is not an error. The caller
// should treat an I/O error as a log directory failure.
Result<LogState> load_log(FileSystem& fs, const std::string& dir, const TopicPartition& tp, const LoadOptions& options);

// Creates the directory and an empty log in it.
Result<LogState> create_log(FileSystem& fs, const std::string& dir, const TopicPartition& tp, int64_t now_ms,
                            int64_t producer_expiration_ms, int64_t preallocate_bytes = 0);

}  // namespace kz::storage
