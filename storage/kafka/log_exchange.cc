// Log: moving to another log directory. Source: LogManager.replaceCurrentWithFutureLog, Partition.maybeReplaceCurrent-
// WithFutureReplica @ 3.4.0; KIP-113. The log stays the object that everybody holds: only its files are others then.
#include <utility>

#include "core/log/log_divergence.h"
#include "storage/kafka/log.h"
#include "storage/read_chain.h"

namespace kz::storage {

void Log::exchange_files(std::shared_ptr<Log> copy, int64_t rest_max_bytes, Now now, Place place,
                         std::move_only_function<void(Result<bool>)> done) {
  auto work = [this, copy = std::move(copy), rest_max_bytes, now, place = std::move(place)] {
    return take_files(*copy, rest_max_bytes, now, place);
  };
  enqueue(change(std::move(work), std::move(done), true));
}

Result<bool> Log::take_files(Log& copy, int64_t rest_max_bytes, Now now, const Place& place) {
  std::lock_guard no_job(copy.job_mutex_);
  if (gone() || copy.gone()) return fail(Errc::kCancelled, "a log that moves was closed");
  KZ_TRY(const bool complete, copy_rest(copy, rest_max_bytes, now));
  if (!complete) return false;
  // What retention took there first. Below the high watermark, unless this log was cut since.
  if (!raise_log_start(copy.log_start_offset())) return false;
  // What was on the one disk is on the other.
  KZ_CHECK(copy.flush_to(copy.log_end_offset(), false));
  // Nobody knows what of the copy is clean, and what was cleaned here is not there.
  KZ_CHECK(before_cut(0));
  {
    std::scoped_lock no_flush(flush_mutex_, copy.flush_mutex_);
    std::scoped_lock no_epochs(epochs_file_mutex_, copy.epochs_file_mutex_);
    KZ_TRY(const std::string dir, place());
    std::scoped_lock lock(mutex_, copy.mutex_);
    copy.dir_ = std::exchange(dir_, dir);
    segments_.swap(copy.segments_);
    for (const auto& [base, segment] : segments_) segment->moved(dir);
    const Home& from = *home_.load();
    settle_in(*copy.home_.load());
    copy.settle_in(from);
    std::swap(recovery_point_, copy.recovery_point_);
    std::swap(checkpointed_, copy.checkpointed_);
    last_snapshot_offset_ = copy.last_snapshot_offset_;
    active_size_ = active()->size();
    ++cuts_;  // a cleaning may have begun since before_cut()
    layout_changed();
    epochs_dirty_ = true;
    directory_dirty_ = true;
    parent_dirty_ = false;
    copy.closed_ = copy.moved_ = true;
    KZ_ASSERT(segments_.begin()->first <= log_start_ && recovery_point_ <= log_end_);
  }
  // The copy's own snapshots know producers by the records that it saw alone.
  if (!producers().empty()) snapshot_producers_async(log_end_);
  return true;
}

// Copying alone would have to wait until nobody writes, which may be never.
Result<bool> Log::copy_rest(Log& copy, int64_t max_bytes, Now now) {
  for (;;) {
    const Offset have = copy.log_end_offset();
    if (log_state::find_divergence(*this, copy) != have || have < log_start_offset()) return false;
    if (have == log_end_offset()) return true;
    KZ_TRY(const LogReadInfo rest, read(have, max_bytes, INT64_MAX, true));
    if (rest.records.empty()) return true;  // offsets that no record has
    if (static_cast<int64_t>(rest.records.size()) > max_bytes) return false;
    KZ_TRY(const Slice bytes, read_chain(rest.records));
    if (const auto written = copy.write_fetched(bytes, -1, now); !written)
      return fail(Errc::kIo, "the end of a log cannot be copied");
    max_bytes -= static_cast<int64_t>(bytes.size());
  }
}

void Log::settle_in(const Home& home) {
  for (const Home& known : homes_) {
    if (known.env == home.env) return home_.store(&known, std::memory_order_release);
  }
  home_.store(&homes_.emplace_back(home), std::memory_order_release);
}

}  // namespace kz::storage
