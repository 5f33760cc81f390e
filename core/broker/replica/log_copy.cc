#include "core/broker/replica/log_copy.h"

#include <utility>

#include "core/log/log_divergence.h"

namespace kz::broker {

namespace {
constexpr LeaderEpoch kNoRole = -1;  // nobody leads or follows with a copy

// DeleteRecords and retention, as far as the copy came.
void follow_start(const PartitionLog& log, PartitionLog& copy) {
  copy.set_high_watermark(log.high_watermark());
  const Offset start = log.log_start_offset();
  if (start > copy.log_start_offset() && start <= copy.high_watermark()) (void)copy.set_log_start_offset(start);
}
}  // namespace

void copy_round(const std::shared_ptr<Partition>& partition, const std::shared_ptr<PartitionLog>& copy,
                const LogStore& store, int64_t max_bytes, Now now, std::move_only_function<void(CopyRound)> done) {
  using Next = CopyRound::Next;
  PartitionLog& log = partition->log();
  // For as long as the log has this record, it has the same ones before it.
  const Offset end = log.log_end_offset();
  const LeaderEpoch last_epoch = log.epoch_for_offset(end - 1);
  const Offset have = copy->log_end_offset();
  const Offset common = log_state::find_divergence(log, *copy);
  const Offset start = log.log_start_offset();
  if (common < start || common < have) {
    auto cut = [done = std::move(done)](Status ok) mutable {
      done(ok ? CopyRound{} : CopyRound{Next::kRest, 0, "the copy cannot be cut"});
    };
    if (common < start) return copy->truncate_fully_and_start_at(start, kNoRole, std::move(cut));
    return copy->truncate_to(common, kNoRole, std::move(cut));
  }
  const Result<LogReadInfo> read = log.read(have, max_bytes, end, true);
  if (!read) {
    // Its records were deleted or cut in between.
    if (read.error().code == Errc::kOutOfRange) return done({});
    return done({Next::kRest, 0, "the log cannot be read"});
  }
  if (read->records.empty()) {
    follow_start(log, *copy);
    return done({Next::kEnd, 0, ""});
  }
  Result<Slice> records = store.load(read->records);
  // Behind records of a newer epoch, find_divergence() would never find those that were cut off meanwhile.
  if (log.log_end_offset() < end || log.epoch_for_offset(end - 1) != last_epoch) return done({});
  if (!records) return done({Next::kRest, 0, "the log cannot be read"});
  const auto bytes = static_cast<int64_t>(records->size());
  auto appended = [partition, copy, bytes, end, done = std::move(done)](AppendResult result) mutable {
    if (!result) return done({Next::kRest, 0, "the copy cannot be written"});
    follow_start(partition->log(), *copy);
    done({copy->log_end_offset() >= end ? Next::kEnd : Next::kMore, bytes, ""});
  };
  copy->append_as_follower(std::move(*records), kNoRole, now, std::move(appended));
}

}  // namespace kz::broker
