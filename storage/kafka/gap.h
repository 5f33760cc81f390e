// Finds and fills the gaps that lost or shortened segment files leave in a log. Apache Kafka serves such a log as it
// is, and consumers skip the missing records.
//
// A follower fills a gap with new segments. It does not truncate the log there, because the records after the gap may
// be the only copy, now or before it has fetched them again.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "storage/kafka/producer_snapshot.h"

namespace kz::storage {

// Returns the gaps between the segments of the log in `dir`, oldest first. Leaves out those that an earlier compaction
// may have made: below the cleaner's checkpoint, or after a segment that lacks other offsets too. `ends` maps a base
// offset to the offset after that segment's last batch. Segments without an entry are skipped.
std::vector<LogGap> find_gaps(FileSystem& fs, const std::string& dir, const TopicPartition& tp,
                              const SegmentMap& segments, const std::map<Offset, Offset>& ends);

// Returns the gaps at the offsets `lost`, where the manifest lists a segment that is missing or shorter, oldest first.
// `log_start` is the log start offset.
Result<std::vector<LogGap>> proven_gaps(FileSystem& fs, const std::string& dir, const SegmentMap& segments,
                                        const std::vector<Offset>& lost, Offset log_start);

// Builds the segments that fill one gap. Only the log's writer may use it.
class GapWriter {
 public:
  // `producers` is the producer state at the start of the gap. The transaction index depends on it.
  GapWriter(FileSystem& fs, std::string dir, log_state::ProducerStateTable producers);
  ~GapWriter();  // removes an unfinished segment
  GapWriter(const GapWriter&) = delete;
  GapWriter& operator=(const GapWriter&) = delete;

  Offset next_offset() const { return producers_.end_offset(); }
  Offset segment_base() const { return segment_ ? segment_->base() : next_offset(); }
  // Appends a batch at or after next_offset(). Returns false if the segment is full, and must be finished first.
  // Fails with kDiskFull if the segment would take more than half of the free space.
  Result<bool> append(BatchInfo info, Bytes batch, const LogConfig& config);
  // Returns the segment, sealed, synced and named with kCleanedSuffix, or null if it has no batch.
  Result<std::shared_ptr<Segment>> finish_segment();

 private:
  FileSystem& fs_;
  const std::string dir_;
  log_state::ProducerStateTable producers_;
  std::shared_ptr<Segment> segment_;
};

}  // namespace kz::storage
