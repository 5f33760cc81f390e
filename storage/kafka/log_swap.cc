// Log: what the cleaner sees of it, and how cleaned segments take the place of the old ones.
// Source: LocalLog.replaceSegments, LogLoader.removeTempFilesAndCollectSwapFiles @ 3.4.0. Files are named so that
// either make finishes or undoes what a crash interrupted (recovery.cc, clear_leftovers):
//   .cleaned          being written: goes at the next start, and so does a .swap beside it
//   .swap             whole: at the next start it takes the place of the segments whose offsets it spans
//   old -> .deleted   goes at the next start, or after file.delete.delay.ms
//   .swap -> no suffix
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
    log_state::SegmentFacts facts{.base = segment.base(), .bytes = segment.size()};
    if (dirty && out.min_lag_ms > 0) facts.largest_timestamp = segment.largest_timestamp();
    if (dirty && out.max_lag_ms != INT64_MAX) {
      HeaderScan headers(segment.file(), 0, segment.size());
      const auto first = headers.next();
      if (first && *first) facts.first_timestamp = (*first)->max_timestamp;
    }
    out.segments.push_back(facts);
  }
  return out;
}

Log::View Log::view() const {
  std::lock_guard lock(mutex_);
  View out{{}, cuts_};
  for (const auto& [base, segment] : segments_) out.segments.push_back(segment);
  return out;
}

bool Log::cut_since(const View& view) const {
  std::lock_guard lock(mutex_);
  return cutting_ || cuts_ != view.cuts;
}

bool Log::has(const Segment& segment) const {
  std::lock_guard lock(mutex_);
  const auto it = segments_.find(segment.base());
  return it != segments_.end() && it->second.get() == &segment;
}

log_state::LastRecords Log::last_records() const {
  std::lock_guard lock(mutex_);
  return producers_.last_records();
}

// Counted on both sides, so that whoever looks in between, at the log or at what was cleaned of it, is wrong afterwards
// and notices.
Status Log::before_cut(Offset offset) {
  const auto count = [this] {
    std::lock_guard lock(mutex_);
    ++cuts_;
  };
  count();
  const Status told = env().before_cut ? env().before_cut(dir(), tp_, offset) : Status{};
  count();
  return told;
}

void Log::replace_segments(std::vector<std::shared_ptr<Segment>> old, std::shared_ptr<Segment> cleaned, uint64_t cuts,
                           ChangeDone done) {
  auto work = [this, old = std::move(old), cleaned = std::move(cleaned), cuts] { return swap_in(old, cleaned, cuts); };
  enqueue(change(std::move(work), std::move(done), true));
}

Status Log::swap_in(const std::vector<std::shared_ptr<Segment>>& old, const std::shared_ptr<Segment>& cleaned,
                    uint64_t cuts) {
  KZ_ASSERT(!old.empty() && old.front()->base() == cleaned->base());
  std::string directory;
  int64_t delay_ms = 0;
  const bool as_seen = [&] {
    std::lock_guard lock(mutex_);
    directory = dir_;
    delay_ms = config_->file_delete_delay_ms;
    if (offline() || closed_ || cuts != cuts_) return false;
    auto it = segments_.find(old.front()->base());
    for (const auto& segment : old) {
      if (it == segments_.end() || it->second != segment) return false;
      ++it;
    }
    return it != segments_.end();  // the active one stays
  }();
  // Durable before anything else is renamed: a file system may keep later names and lose earlier ones.
  Status ready =
      as_seen ? cleaned->change_suffix(std::string(kSwapSuffix)) : fail(Errc::kCancelled, "segments to clean");
  if (ready) ready = fs_.sync_directory(directory);
  if (!ready) {
    // A .swap that stays would undo at the next start what happens to the log until then.
    const Status removed = cleaned->remove_files();
    if (ready.error().code != Errc::kCancelled) store_failed(ready.error(), "replacing cleaned segments");
    if (!removed && !gone()) store_failed(removed.error(), "removing a cleaned segment");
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
    store_failed(ok.error(), "replacing cleaned segments");
    return ok;
  }
  for (const auto& segment : old) remove_later(segment, delay_ms);
  return {};
}

}  // namespace kz::storage
