#include "core/broker/replica/log_copy.h"

#include <utility>

#include "core/base/corruption.h"
#include "core/broker/replica/truncation.h"
#include "core/bytes/reader.h"
#include "core/log_state/log_divergence.h"

namespace kz::broker {

namespace {
constexpr LeaderEpoch kNoRole = -1;  // a future log is neither leader nor follower

// Propagates the high watermark and the log start offset (DeleteRecords, retention) as far as the copy has progressed.
void propagate_offsets(const PartitionLog& log, PartitionLog& copy) {
  copy.set_high_watermark(log.high_watermark());
  const Offset start = log.log_start_offset();
  if (start > copy.log_start_offset() && start <= copy.high_watermark()) (void)copy.set_log_start_offset(start);
}

// Whether a batch of `log` contains the offset before `end`.
bool has_batch_before(PartitionLog& log, const LogStore& store, Offset end) {
  const Result<LogReadInfo> read = log.read(end - 1, 1, INT64_MAX, ReadLimit::kAtLeastOneBatch);
  const Result<Slice> batch = read ? store.load(read->records) : std::unexpected(read.error());
  return batch && batch->size() >= sizeof(Offset) && Reader(batch->bytes()).i64() < end;
}
}  // namespace

void copy_round(const std::shared_ptr<Partition>& partition, const std::shared_ptr<PartitionLog>& copy,
                const LogStore& store, int64_t max_bytes, Now now, std::move_only_function<void(CopyRound)> done) {
  using Next = CopyRound::Next;
  PartitionLog& log = partition->log();
  // Remember the last record's offset and epoch. If both still match after the read, the log was not truncated.
  const Offset end = log.log_end_offset();
  const LeaderEpoch last_epoch = log.epoch_for_offset(end - 1);
  // Below `common`, the two logs have the same records, judging by their leader epochs.
  const Offset copy_end = copy->log_end_offset();
  const Offset common = log_state::find_divergence(log, *copy);
  const Offset start = log.log_start_offset();
  const auto on_truncated = [&done] {
    return [then = std::move(done)](Status ok) mutable {
      then(ok ? CopyRound{} : CopyRound{Next::kFailed, 0, "failed to truncate the future log"});
    };
  };

  // If the logs have no record in common, the copy starts again at the log start offset. That offset may lie inside a
  // batch, which only an empty copy can take. Otherwise the copy drops the records that diverge.
  const bool nothing_in_common = common < start || (common == start && copy->log_start_offset() < start);
  if (nothing_in_common) return copy->truncate_fully_and_start_at(start, kNoRole, on_truncated());
  if (common < copy_end) return copy->truncate_to(common, kNoRole, on_truncated());

  const Result<LogReadInfo> read = log.read(copy_end, max_bytes, end, ReadLimit::kAtLeastOneBatch);
  if (!read) {
    // The records were deleted or truncated in the meantime. An empty result asks for another round.
    if (read.error().code == Errc::kOutOfRange) return done({});
    return done({is_corruption(read.error()) ? Next::kCorrupt : Next::kFailed, 0, "failed to read the current log"});
  }

  if (read->records.empty()) {
    propagate_offsets(log, *copy);
    return done({Next::kCaughtUp, 0, ""});
  }

  Result<Slice> records = store.load(read->records);
  // Discard the read if the log was truncated meanwhile. If stale records were copied and records of a newer epoch were
  // appended after them, find_divergence() could not detect them.
  if (log.log_end_offset() < end || log.epoch_for_offset(end - 1) != last_epoch) return done({});
  if (!records) return done({Next::kFailed, 0, "failed to read the current log"});

  // A compacted log knows each leader epoch only from its first surviving batch, so the epochs cannot reveal stale
  // records of the copy in the gap before that batch. If that is possible, the records above the copy's high watermark
  // are copied again. It happens only once: the truncation leaves no such records, and after the next append
  // has_batch_before() is true.
  const bool must_copy_tail_again = copy_end > start &&
                                    tail_may_be_stale(*copy, records->bytes(), log.high_watermark()) &&
                                    !has_batch_before(log, store, copy_end);
  if (must_copy_tail_again) return copy->truncate_to(copy->high_watermark(), kNoRole, on_truncated());

  const auto bytes = static_cast<int64_t>(records->size());
  auto appended = [partition, copy, bytes, copy_end, end, done = std::move(done)](AppendResult result) mutable {
    if (!result && result.error().code != kafka::ErrorCode::kCorruptMessage &&
        result.error().code != kafka::ErrorCode::kOffsetOutOfRange)
      return done({Next::kFailed, 0, "failed to append to the future log"});
    // The read stopped at `end`, so a batch beyond it has a corrupt offset. The next round would truncate that batch
    // and copy it again. An append ignores a batch with a corrupt length, so the next round would read it again.
    if (!result || copy->log_end_offset() > end || copy->log_end_offset() == copy_end)
      return done({Next::kCorrupt, 0, "the current log has a corrupt batch"});
    propagate_offsets(partition->log(), *copy);
    done({copy->log_end_offset() >= end ? Next::kCaughtUp : Next::kMore, bytes, ""});
  };
  copy->append_as_follower(std::move(*records), kNoRole, now, std::move(appended));
}

}  // namespace kz::broker
