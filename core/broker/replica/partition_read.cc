// The read paths of Partition: Fetch, ListOffsets and OffsetsForLeaderEpoch.
#include <algorithm>

#include "core/base/planted_bugs.h"
#include "core/broker/replica/partition.h"
#include "core/kafka/message/list_offsets.h"

namespace kz::broker {

using kafka::ErrorCode;
using kafka::ListOffsetsRequest;

namespace {

ErrorCode read_error(const Error& error) {
  switch (error.code) {
    case Errc::kOutOfRange:
      return ErrorCode::kOffsetOutOfRange;
    case Errc::kCorrupt:
    case Errc::kChecksum:
      return ErrorCode::kCorruptMessage;
    default:
      return ErrorCode::kKafkaStorageError;
  }
}

}  // namespace

Offset Partition::readable_end(FetchIsolation isolation, Offset high_watermark, Offset last_stable) const {
  if (isolation == FetchIsolation::kLogEnd) return log_->log_end_offset();
  return isolation == FetchIsolation::kHighWatermark || planted_bugs.expose_undecided ? high_watermark : last_stable;
}

void Partition::prefetch(const PartitionReadRequest& request) {
  const Offset upper = readable_end(request.isolation, log_->high_watermark(), log_->last_stable_offset());
  log_->prefetch({request.offset, std::max<int64_t>(request.max_bytes, 0), upper}, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->wake_all();
  });
}

PartitionRead Partition::read(const PartitionReadRequest& request) const {
  PartitionRead out;
  // While this broker is becoming leader, its log end offset can still change, so a follower gets an empty result. An
  // error would make an Apache follower back off for a second.
  bool too_early = false;
  out.code = guarded_.with([&](const Inner& s) {
    too_early = s.becoming_leader && request.isolation == FetchIsolation::kLogEnd;
    if (!too_early) out.read_epoch = s.leader_epoch;
    return check_leader(s, request.current_leader_epoch, request.any_replica);
  });
  if (out.code != ErrorCode::kNone) return out;
  if (log_->offline()) {
    out.code = ErrorCode::kKafkaStorageError;
    return out;
  }
  const Offset high_watermark = log_->high_watermark();
  const Offset last_stable = log_->last_stable_offset();
  const Offset start = log_->log_start_offset();
  const auto reject = [&](ErrorCode code) {
    out = PartitionRead{};
    if (!too_early) out.code = code;
  };

  if (request.last_fetched_epoch >= 0) {
    const EpochEnd end = log_->end_offset_for_epoch(request.last_fetched_epoch);
    if (end.epoch < 0 || end.end_offset < 0) {
      reject(ErrorCode::kOffsetOutOfRange);
      return out;
    }
    if (end.epoch < request.last_fetched_epoch || end.end_offset < request.offset) out.diverging_epoch = end;
  }
  if (too_early && out.diverging_epoch) return {};
  out.high_watermark = high_watermark;
  out.last_stable_offset = last_stable;
  out.log_start_offset = start;
  if (out.diverging_epoch) return out;

  const Offset upper = readable_end(request.isolation, high_watermark, last_stable);
  if (request.offset < start || (request.offset > upper && request.offset > log_->log_end_offset())) {
    reject(ErrorCode::kOffsetOutOfRange);
    return out;
  }
  out.at_end = !too_early && request.offset >= upper;
  if (too_early || out.at_end || (request.max_bytes <= 0 && !request.at_least_one)) return out;

  const int64_t max_bytes = std::max<int64_t>(request.max_bytes, 0);
  const bool committed = request.isolation == FetchIsolation::kCommitted;
  auto read = log_->read_cached({request.offset, max_bytes, upper, request.at_least_one, committed});
  if (!read) {
    out.needs_prefetch = read.error().code == Errc::kWouldBlock;
    if (!out.needs_prefetch) reject(read_error(read.error()));
    return out;
  }
  out.records = std::move(read->records);
  out.limited = out.records.empty() ? !request.at_least_one
                                    : static_cast<int64_t>(out.records.size()) > max_bytes ||
                                          (read->end_offset >= 0 && read->end_offset < upper);
  if (committed) out.aborted = std::move(read->aborted);
  return out;
}

KafkaResult<std::optional<TimestampOffset>> Partition::offset_for_timestamp(int64_t timestamp,
                                                                            std::optional<FetchIsolation> isolation,
                                                                            LeaderEpoch current_leader_epoch,
                                                                            bool any_replica) const {
  const State s = state();
  if (const ErrorCode code = check_leader(current_leader_epoch, any_replica); code != ErrorCode::kNone)
    return std::unexpected(code);
  if (log_->offline()) return std::unexpected(ErrorCode::kKafkaStorageError);

  Offset limit = log_->log_end_offset();
  if (isolation == FetchIsolation::kCommitted) limit = log_->last_stable_offset();
  if (isolation == FetchIsolation::kHighWatermark) limit = log_->high_watermark();
  // Right after an election, the high watermark can be below offsets that clients saw on the previous leader. The
  // latest offset must not move backward (KIP-207).
  const bool lagging = isolation && s.leader_epoch_start_offset > log_->high_watermark();
  if (timestamp == ListOffsetsRequest::kLatest) {
    if (lagging) return std::unexpected(ErrorCode::kOffsetNotAvailable);
    return TimestampOffset{-1, limit, s.leader_epoch};
  }
  if (timestamp == ListOffsetsRequest::kEarliest) {
    const Offset start = log_->log_start_offset();
    const LeaderEpoch epoch = log_->epoch_for_offset(start);
    return TimestampOffset{-1, start, epoch};
  }
  const auto found =
      timestamp == ListOffsetsRequest::kMaxTimestamp ? log_->find_max_timestamp() : log_->find_by_timestamp(timestamp);
  if (!found) return std::unexpected(read_error(found.error()));
  if (found->offset >= 0 && found->offset < limit) return *found;
  if (lagging) return std::unexpected(ErrorCode::kOffsetNotAvailable);
  return std::optional<TimestampOffset>{};
}

KafkaResult<EpochEnd> Partition::end_offset_for_epoch(LeaderEpoch current_leader_epoch, LeaderEpoch epoch) const {
  if (const ErrorCode code = check_leader(current_leader_epoch); code != ErrorCode::kNone) return std::unexpected(code);
  if (log_->offline()) return std::unexpected(ErrorCode::kKafkaStorageError);
  if (state().becoming_leader) return std::unexpected(ErrorCode::kNotLeaderOrFollower);
  return log_->end_offset_for_epoch(epoch);
}

}  // namespace kz::broker
