#include "core/broker/replica/truncation.h"

#include <algorithm>

#include "core/kafka/record/batch.h"

namespace kz::broker {

Offset truncation_offset(const PartitionLog& log, EpochEnd leaders) {
  const Offset end = log.log_end_offset();
  // The leader knows no epochs at all: what is committed is all that is sure.
  if (leaders.end_offset < 0) return std::min(log.high_watermark(), end);
  if (leaders.epoch < 0) return std::min(leaders.end_offset, end);
  const EpochEnd own = log.end_offset_for_epoch(leaders.epoch);
  if (own.end_offset < 0) return std::min(leaders.end_offset, end);
  if (own.epoch != leaders.epoch) return std::min(own.end_offset, end);
  return std::min({own.end_offset, leaders.end_offset, end});
}

bool tail_may_be_stale(const PartitionLog& log, Bytes next, Offset leaders_high_watermark) {
  const Offset end = log.log_end_offset();
  if (log.high_watermark() >= end) return false;
  if (next.size() >= kafka::kBatchHeaderSize && kafka::magic_at(next) == 2) {
    const kafka::BatchView batch(next);
    if (batch.leader_epoch() <= log.latest_epoch()) return false;
    if (batch.base_offset() > end) return true;  // only what is committed is cleaned away
  }
  return leaders_high_watermark > end && log.config().compact;
}

}  // namespace kz::broker
