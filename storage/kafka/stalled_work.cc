#include "storage/kafka/stalled_work.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/saturating_add.h"
#include "core/kafka/internal_topics.h"
#include "core/text/escape.h"
#include "storage/kafka/names.h"

namespace kz::storage {
namespace {

// Clocks of producers may be this far ahead without a report. It is the default limit of Kafka 4.0 (KIP-1030).
constexpr int64_t kClockSkewMaxMs = 3'600'000;
constexpr const char* kRejectFutureTimestamps = "message.timestamp.after.max.ms rejects such records";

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
  const auto report = [&](StalledWork::Kind kind, const Segment& segment, const std::string& remedy) {
    const TopicPartition& tp = log.topic_partition();
    out.push_back(
        {kind, tp,
         fmt::format("{} of {} is stalled: the segment at offset {} has a record with the future timestamp {}",
                     stalled_work_name(kind), partition_directory(tp), segment.base(),
                     segment.max_timestamp().timestamp),
         fmt::format("{}; {}", remedy, kRejectFutureTimestamps)});
  };
  const auto active = segments.end() - 1;

  // Retention deletes from the start, and stops at the first segment that has not expired.
  const auto oldest = std::find_if(segments.begin(), active, [](const auto& segment) { return segment->size() > 0; });
  if (config.del && config.retention_ms >= 0 && ahead_by(0)(*oldest)) {
    report(StalledWork::Kind::kRetention, **oldest,
           oldest == active
               ? "lower the topic's segment.bytes until the segment rolls, then remove it with `kz delete-records`"
               : fmt::format("remove the records before offset {} with `kz delete-records`, or set retention.bytes",
                             oldest[1]->base()));
  }

  // With a minimum lag, compaction stops at the first segment that is too young.
  if (!config.compact) return;
  if (const auto young = std::find_if(segments.begin(), active, ahead_by(0));
      young != active && config.min_compaction_lag_ms > 0) {
    report(StalledWork::Kind::kCompaction, **young, "set the topic's min.compaction.lag.ms to 0");
  } else if (ahead_by(config.roll_ms())(*active)) {
    // Such a record starts a segment, whose age is measured from it. The active segment is never compacted. roll_ms()
    // is the age at which it rolls.
    report(StalledWork::Kind::kCompaction, **active, "lower the topic's segment.bytes until the segment rolls");
  }
}

void find_lost_records(const Log& log, std::vector<StalledWork>& out) {
  const TopicPartition& tp = log.topic_partition();
  for (const std::string& path : log.committed_set_aside()) out.push_back(replay_stall(tp, path));
  const std::vector<LogGap> gaps = log.gaps();
  if (const auto proven = std::ranges::find_if(gaps, &LogGap::proven); proven != gaps.end()) {
    out.push_back({StalledWork::Kind::kRepair, tp,
                   fmt::format("{} has a gap from offset {} to {}, where reads fail because a segment is missing",
                               partition_directory(tp), proven->first, proven->end - 1),
                   fmt::format("restart this broker while a replica that has these records can lead; if none has them, "
                               "accept the loss: stop this broker, run `rm {}`, and start it",
                               shell_quote_for_display(log.dir() + "/" + kManifestName))});
  } else if (!gaps.empty()) {
    out.push_back({StalledWork::Kind::kRepair, tp,
                   fmt::format("{} has a gap from offset {} to {}, which consumers skip while this replica leads",
                               partition_directory(tp), gaps[0].first, gaps[0].end - 1),
                   fmt::format("restart this broker while a replica that has these records can lead; if none has them, "
                               "remove the records before offset {} with `kz delete-records`, or wait for retention",
                               gaps[0].end)});
  }
  if (const std::vector<UnreadableSegment> unreadable = log.segments().unreadable(); !unreadable.empty())
    out.push_back({StalledWork::Kind::kRepair, tp, unreadable[0].failure.what(), unreadable[0].failure.remedy});
}

StalledWork replay_stall(const TopicPartition& tp, const std::string& path) {
  const char* replay = kafka::is_internal_topic(tp.topic) ? "" : "`--replay` to produce them again or ";
  return {StalledWork::Kind::kReplay, tp,
          fmt::format("{} lacks records that may have been acknowledged; they are saved in {}", partition_directory(tp),
                      path),
          fmt::format("on that broker's host, list them with `kz set-aside {} --missing`, then use {}"
                      "`--dismiss` to accept the loss",
                      shell_quote_for_display(path), replay)};
}

StalledWork uncleanable_stall(const TopicPartition& tp, const std::string& error) {
  return {StalledWork::Kind::kCompaction, tp,
          fmt::format("compaction of {} is stalled: {}", partition_directory(tp), error),
          "look for the cause in the broker's log; the cleaner tries again after a restart"};
}

StalledWork disk_stall(const std::string& directory, Duration waited) {
  return {StalledWork::Kind::kDisk,
          {},
          fmt::format("log directory {} is stalled: a file operation has been running for {} s", directory,
                      waited / ms(1000)),
          "check the disk and the kernel log (dmesg); the partitions in this directory wait until the disk responds"};
}

}  // namespace kz::storage
