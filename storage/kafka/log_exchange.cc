// ---- Moving to another log directory (KIP-113) ----
// Source: LogManager.replaceCurrentWithFutureLog, Partition.maybeReplaceCurrentWithFutureReplica @ 3.4.0. The Log
// object stays the same, so references to it remain valid; only its files are exchanged.
#include <utility>

#include "core/log/log_divergence.h"
#include "storage/kafka/log.h"
#include "storage/read_chain.h"

namespace kz::storage {

void Log::replace_with_future(std::shared_ptr<Log> copy, int64_t rest_max_bytes, Now now, PromoteFuture promote,
                         std::move_only_function<void(Result<bool>)> done) {
  auto work = [this, copy = std::move(copy), rest_max_bytes, now, promote = std::move(promote)] {
    return swap_files_with(*copy, rest_max_bytes, now, promote);
  };
  enqueue(change(std::move(work), std::move(done), true));
}

Result<bool> Log::swap_files_with(Log& copy, int64_t rest_max_bytes, Now now, const PromoteFuture& promote) {
  std::lock_guard no_job(copy.job_mutex_);
  if (is_closed_or_offline() || copy.is_closed_or_offline()) return fail(Errc::kCancelled, "the log was closed during the move");
  KZ_TRY(const bool complete, catch_up_future(copy, rest_max_bytes, now));
  if (!complete) return false;
  // Retention may have advanced the copy's log start offset. This fails only if this log was truncated since.
  if (!raise_log_start(copy.log_start_offset())) return false;
  // Records that were durable on the old disk must be durable on the new one.
  KZ_CHECK(copy.flush_to(copy.log_end_offset(), false));
  // The cleaner checkpoint of the old files does not apply to the copy.
  KZ_CHECK(before_truncation(0));
  {
    std::scoped_lock no_flush(flush_mutex_, copy.flush_mutex_);
    std::scoped_lock no_epochs(epochs_file_mutex_, copy.epochs_file_mutex_);
    KZ_TRY(const std::string dir, promote());
    std::scoped_lock lock(mutex_, copy.mutex_);
    copy.dir_ = std::exchange(dir_, dir);
    segments_.swap(copy.segments_);
    for (const auto& [base, segment] : segments_) segment->on_renamed(dir);
    const LogDir& from = *log_dir_.load();
    set_log_dir(*copy.log_dir_.load());
    copy.set_log_dir(from);
    std::swap(recovery_point_, copy.recovery_point_);
    std::swap(checkpointed_, copy.checkpointed_);
    last_snapshot_offset_ = copy.last_snapshot_offset_;
    active_size_ = active()->size();
    ++truncation_count_;  // a cleaning pass may have begun since before_truncation()
    layout_changed();
    epochs_dirty_ = true;
    directory_dirty_ = true;
    parent_dirty_ = false;
    copy.closed_ = copy.renamed_for_deletion_ = true;
    KZ_ASSERT(segments_.begin()->first <= log_start_ && recovery_point_ <= log_end_);
  }
  // The copy's snapshots lack the producers whose records were deleted before they could be copied.
  if (!producers().empty()) snapshot_producers_async(log_end_);
  return true;
}

// Appends the remaining records to the copy while other writes are blocked. Otherwise the copy of a busy log might
// never catch up.
Result<bool> Log::catch_up_future(Log& copy, int64_t max_bytes, Now now) {
  for (;;) {
    const Offset have = copy.log_end_offset();
    if (log_state::find_divergence(*this, copy) != have || have < log_start_offset()) return false;
    if (have == log_end_offset()) return true;
    KZ_TRY(const LogReadInfo rest, read(have, max_bytes, INT64_MAX, true));
    if (rest.records.empty()) return true;  // only an offset gap remains
    if (static_cast<int64_t>(rest.records.size()) > max_bytes) return false;
    KZ_TRY(const Slice bytes, read_chain(rest.records));
    if (const auto written = copy.write_fetched(bytes, -1, now); !written)
      return fail(Errc::kIo, "failed to append to the future replica");
    max_bytes -= static_cast<int64_t>(bytes.size());
  }
}

void Log::set_log_dir(const LogDir& target) {
  for (const LogDir& known : log_dirs_) {
    if (known.env == target.env) return log_dir_.store(&known, std::memory_order_release);
  }
  log_dir_.store(&log_dirs_.emplace_back(target), std::memory_order_release);
}

}  // namespace kz::storage
