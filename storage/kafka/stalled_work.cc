#include "storage/kafka/stalled_work.h"

#include <algorithm>

#include "core/base/saturating_add.h"
#include "core/kafka/internal_topics.h"
#include "storage/kafka/names.h"

namespace kz::storage {
namespace {

// Clocks of producers may be this far ahead without a report. It is the default limit of Kafka 4.0 (KIP-1030).
constexpr int64_t kClockSkewMaxMs = 3'600'000;

StalledWork partition_stall(StalledWork::Kind kind, const TopicPartition& tp, std::string code,
                            boost::json::object arguments) {
  arguments["partition"] = partition_directory(tp);
  return {kind, tp, Finding::warning(std::move(code), "", std::move(arguments))};
}

}  // namespace

// The LogManager calls this for each log in its periodic check for stalled work. Retention and compaction measure age
// by the records' timestamps, so a timestamp in the future postpones them until that time has come.
void find_timestamp_stalls(const Log& log, int64_t now_ms, std::vector<StalledWork>& out) {
  const LogConfig config = log.config();
  const std::vector<std::shared_ptr<Segment>> segments = log.segments().view().segments;
  // ahead_by(margin)(segment) tells whether the segment's largest timestamp is ahead of now by more than the margin,
  // and by more than the tolerated clock skew.
  const auto ahead_by = [now_ms](int64_t margin_ms) {
    return [limit = saturating_add(now_ms, std::max(margin_ms, kClockSkewMaxMs))](const auto& segment) {
      return segment->max_timestamp().timestamp > limit;
    };
  };
  const auto report = [&](StalledWork::Kind kind, const char* code, const Segment& segment, boost::json::object more) {
    more["offset"] = segment.base();
    more["timestamp"] = segment.max_timestamp().timestamp;
    out.push_back(partition_stall(kind, log.topic_partition(), code, std::move(more)));
  };
  const auto active = segments.end() - 1;

  // Retention deletes from the start, and stops at the first segment that has not expired.
  const auto oldest = std::find_if(segments.begin(), active, [](const auto& segment) { return segment->size() > 0; });
  if (config.del && config.retention_ms >= 0 && ahead_by(0)(*oldest)) {
    const boost::json::value next = oldest == active ? boost::json::value() : boost::json::value(oldest[1]->base());
    report(StalledWork::Kind::kRetention, "retention_stalled", **oldest, {{"next_offset", next}});
  }

  // With a minimum lag, compaction stops at the first segment that is too young.
  if (!config.compact) return;
  if (const auto young = std::find_if(segments.begin(), active, ahead_by(0));
      young != active && config.min_compaction_lag_ms > 0) {
    report(StalledWork::Kind::kCompaction, "compaction_stalled", **young, {{"active", false}});
  } else if (ahead_by(config.roll_ms())(*active)) {
    // Such a record starts a segment, whose age is measured from it. The active segment is never compacted. roll_ms()
    // is the age at which it rolls.
    report(StalledWork::Kind::kCompaction, "compaction_stalled", **active, {{"active", true}});
  }
}

void find_lost_records(const Log& log, std::vector<StalledWork>& out) {
  const TopicPartition& tp = log.topic_partition();
  for (const std::string& path : log.committed_set_aside()) out.push_back(replay_stall(tp, path));
  const std::vector<LogGap> gaps = log.gaps();
  if (const auto proven = std::ranges::find_if(gaps, &LogGap::proven); proven != gaps.end()) {
    out.push_back(partition_stall(
        StalledWork::Kind::kRepair, tp, "segment_missing",
        {{"first", proven->first}, {"last", proven->end - 1}, {"manifest", log.dir() + "/" + kManifestName}}));
  } else if (!gaps.empty()) {
    out.push_back(partition_stall(StalledWork::Kind::kRepair, tp, "log_gap",
                                  {{"first", gaps[0].first}, {"last", gaps[0].end - 1}, {"next_offset", gaps[0].end}}));
  }
  if (const std::vector<UnreadableSegment> unreadable = log.segments().unreadable(); !unreadable.empty())
    out.push_back({StalledWork::Kind::kRepair, tp,
                   error_finding(Level::kWarning, "segment_unreadable", "", unreadable[0].failure)});
}

StalledWork replay_stall(const TopicPartition& tp, const std::string& path) {
  return partition_stall(StalledWork::Kind::kReplay, tp, "records_set_aside",
                         {{"path", path}, {"internal", kafka::is_internal_topic(tp.topic)}});
}

StalledWork uncleanable_stall(const TopicPartition& tp, const std::string& error) {
  return partition_stall(StalledWork::Kind::kCompaction, tp, "compaction_failed", {{"error", error}});
}

StalledWork disk_stall(const std::string& directory, Duration waited) {
  return {StalledWork::Kind::kDisk,
          {},
          Finding::problem("disk_stalled", "", {{"path", directory}, {"seconds", waited / ms(1000)}})};
}

}  // namespace kz::storage
