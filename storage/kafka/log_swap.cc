// ---- Log cleaner support ----
// Source: LocalLog.replaceSegments, LogLoader.removeTempFilesAndCollectSwapFiles @ 3.4.0. A segment swap uses the same
// file names as Kafka, so either implementation can recover from a crash at any step (see recovery.cc):
// 1. The new segment is written as .cleaned. Startup deletes it, along with any partly renamed .swap files.
// 2. It is renamed to .swap. Startup uses it to replace the segments in its offset range.
// 3. The old segments are renamed to .deleted, and removed after file.delete.delay.ms or at startup.
// 4. The .swap suffix is removed.
#include <algorithm>

#include "storage/kafka/log.h"
#include "storage/kafka/names.h"
#include "storage/kafka/producer_snapshot.h"

namespace kz::storage {

bool Log::compacted() const {
  std::lock_guard lock(mutex_);
  return config_->compact;
}

std::optional<log_state::CleanableLog> Log::cleanable(Offset cleaned_to) const {
  log_state::CleanableLog out;
  std::vector<std::shared_ptr<Segment>> segments;
  {
    std::lock_guard lock(mutex_);
    if (!config_->compact || offline() || closed_) return std::nullopt;
    segments.reserve(segments_.size());
    for (const auto& [base, segment] : segments_) segments.push_back(segment);
    out.min_lag_ms = config_->min_compaction_lag_ms;
    out.max_lag_ms = config_->max_compaction_lag_ms;
    out.min_dirty_ratio = config_->min_cleanable_dirty_ratio;
    out.log_start = log_start_;
    out.log_end = log_end_;
  }
  out.last_stable = last_stable_offset();
  out.segments.reserve(segments.size());
  for (size_t i = 0; i < segments.size(); ++i) {
    Segment& segment = *segments[i];
    const bool dirty = i + 1 < segments.size() && segments[i + 1]->base() > cleaned_to;
    log_state::SegmentSummary summary{.base = segment.base(), .bytes = segment.size()};
    if (dirty && out.min_lag_ms > 0) summary.largest_timestamp = segment.largest_timestamp();
    if (dirty && out.max_lag_ms != INT64_MAX) {
      HeaderScan headers(segment.file(), 0, segment.size());
      const auto first = headers.next();
      if (first && *first) summary.first_timestamp = (*first)->max_timestamp;
    }
    out.segments.push_back(summary);
  }
  return out;
}

Log::View Log::view() const {
  std::lock_guard lock(mutex_);
  View out{{}, truncation_count_};
  for (const auto& [base, segment] : segments_) out.segments.push_back(segment);
  return out;
}

bool Log::truncated_since(const View& view) const {
  std::lock_guard lock(mutex_);
  return truncating_ || truncation_count_ != view.truncation_count;
}

bool Log::has_segment(const Segment& segment) const {
  std::lock_guard lock(mutex_);
  const auto it = segments_.find(segment.base());
  return it != segments_.end() && it->second.get() == &segment;
}

log_state::LastRecords Log::last_records() const {
  std::lock_guard lock(mutex_);
  return producers_.last_records();
}

// Increments the counter before and after the callback. This invalidates both the cleaning passes in progress and those
// that read the cleaner checkpoint while it is being lowered.
Status Log::before_truncation(Offset offset) {
  const auto increment = [this] {
    std::lock_guard lock(mutex_);
    ++truncation_count_;
  };
  increment();
  const Status notified = env().before_truncation ? env().before_truncation(dir(), tp_, offset) : Status{};
  increment();
  return notified;
}

void Log::replace_segments(std::vector<std::shared_ptr<Segment>> old, std::shared_ptr<Segment> cleaned, uint64_t truncation_count,
                           ChangeDone done) {
  auto work = [this, old = std::move(old), cleaned = std::move(cleaned), truncation_count] { return swap_in(old, cleaned, truncation_count); };
  enqueue(change(std::move(work), std::move(done), true));
}

Status Log::swap_in(const std::vector<std::shared_ptr<Segment>>& old, const std::shared_ptr<Segment>& cleaned,
                    uint64_t truncation_count) {
  KZ_ASSERT(!old.empty() && old.front()->base() == cleaned->base());
  std::string directory;
  int64_t delay_ms = 0;
  const bool unchanged = [&] {
    std::lock_guard lock(mutex_);
    directory = dir_;
    delay_ms = config_->file_delete_delay_ms;
    if (offline() || closed_ || truncation_count != truncation_count_) return false;
    auto it = segments_.find(old.front()->base());
    for (const auto& segment : old) {
      if (it == segments_.end() || it->second != segment) return false;
      ++it;
    }
    return it != segments_.end();  // the active segment is never replaced
  }();
  // The .swap name must be durable before other renames, because a file system may persist renames out of order.
  Status ready =
      unchanged ? cleaned->change_suffix(std::string(kSwapSuffix)) : fail(Errc::kCancelled, "segments to clean");
  if (ready) ready = fs_.sync_directory(directory);
  if (!ready) {
    // A leftover .swap file would overwrite later changes to the log at the next startup.
    const Status removed = cleaned->remove_files();
    if (ready.error().code != Errc::kCancelled) handle_storage_error(ready.error(), "replacing cleaned segments");
    if (!removed && !is_closed_or_offline()) handle_storage_error(removed.error(), "removing a cleaned segment");
    return ready;
  }
  {
    std::lock_guard lock(mutex_);
    for (const auto& segment : old) segments_.erase(segment->base());
    segments_.emplace(cleaned->base(), cleaned);
    layout_changed();
    directory_dirty_ = true;
  }
  const auto rename = [&]() -> Status {
    for (const auto& segment : old) {
      KZ_CHECK(segment->change_suffix(std::string(kDeletedSuffix)));
      if (segment != old.front()) KZ_CHECK(remove_snapshot(fs_, directory, segment->base()));
    }
    return cleaned->change_suffix({});
  };
  if (auto ok = rename(); !ok) {
    handle_storage_error(ok.error(), "replacing cleaned segments");
    return ok;
  }
  for (const auto& segment : old) remove_later(segment, delay_ms);
  return {};
}

}  // namespace kz::storage
