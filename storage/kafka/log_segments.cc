#include "storage/kafka/log_segments.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "core/base/check.h"
#include "core/base/corruption.h"
#include "core/base/error_text.h"
#include "core/text/escape.h"
#include "storage/file_error.h"
#include "storage/kafka/names.h"

namespace kz::storage {

namespace {

// kIo stands for every errno without a code of its own. The kernel makes a file system read-only after errors.
bool is_disk_failure(const Error& error) {
  return (error.code == Errc::kIo && error.detail != ENOMEM && !is_replaced(error)) ||
         (error.code == Errc::kPermission && error.detail == EROFS);
}

Failure describe_unreadable(const std::string& file, const Error& error, bool deleted) {
  if (deleted) {
    return {
        .message = fmt::format("{} was deleted while the broker was running, so its records cannot be read", file),
        .remedy = fmt::format("put the file back, or restart this broker while another replica is in sync. Without "
                              "either, accept the loss: stop this broker, run `rm {}`, and start it. To free up space, "
                              "lower retention.bytes or use `kz delete-records`",
                              shell_quote_for_display(parent_directory(file) + "/" + kManifestName)),
        .code = error.code};
  }
  if (is_replaced(error)) return explain("Cannot read " + file, error);
  if (is_corruption(error)) {
    return {
        .message = fmt::format("{} is corrupt: {} at {}", file, error.what, error.detail),
        .remedy = fmt::format("run `kz dump-log --files {}` to see the intact batches. If another replica is in "
                              "sync, stop this broker and move {} away to replicate it again. Otherwise stop it "
                              "and remove the segment's .index file: the next start sets the rest of the segment aside",
                              shell_quote_for_display(file), parent_directory(file)),
        .code = error.code};
  }
  return {.message = fmt::format("{} cannot be read: {}", file, error_text(error)),
          .remedy = explain({}, error).remedy,
          .code = error.code};
}

}  // namespace

LogSegments::LogSegments(LogState& state, std::shared_ptr<const LogEnvironment> environment)
    : tp_(state.tp),
      tp_name_(partition_directory(tp_)),
      fs_(*environment->fs),
      log_dir_(std::move(environment),
               log::Logger("kafka.log.UnifiedLog",
                           fmt::format("UnifiedLog partition={}, dir={}", tp_name_, parent_directory(state.dir)))),
      log_start_(state.log_start_offset),
      log_end_(state.log_end_offset),
      dir_(state.dir),
      segments_(std::move(state.segments)),
      gaps_(std::move(state.gaps)) {
  KZ_ASSERT(std::ranges::is_sorted(gaps_, {}, &LogGap::end));
  KZ_ASSERT(!segments_.empty());
  KZ_ASSERT(segments_.begin()->first <= log_start_ && log_start_ <= log_end_);
  KZ_ASSERT(segments_.rbegin()->first <= log_end_);
  active_size_ = active()->size();

  // List the overlapping segments as unreadable. The loader has already logged them.
  for (const Offset base : state.overlapping_segments) {
    const auto found = segments_.find(base);
    if (found == segments_.end()) continue;
    const Error error{Errc::kCorrupt, "its last batch reaches into the next segment's offsets and ends",
                      found->second->size()};
    unreadable_.push_back({found->second, base, describe_unreadable(found->second->file().path(), error, false)});
  }
}

// After a move, the log that has the old files counts as renamed for deletion. It serves nobody either.
bool LogSegments::failover_helps() const {
  MutexLock lock(mutex_);
  const bool is_current = !renamed_for_deletion_ && !dir_.ends_with(kFutureDirectorySuffix);
  lock.unlock();
  return is_current && (!env().shares_isr || env().shares_isr(tp_));
}

std::string LogSegments::report_error(const Error& error, const char* doing) {
  const Failure why =
      explain(fmt::format("Error while {} for {} in dir {}", doing, tp_name_, parent_directory(dir())), error);

  // If file descriptors have run out, the disk is healthy and the log is unchanged, so the caller can retry.
  if (error.code == Errc::kTooManyOpenFiles) return why.what();
  if (error.code == Errc::kDiskFull && !failover_helps()) {
    env().report_disk_full(why.what());
    return why.what();
  }

  set_offline();
  logger().error("{}", why);
  if (env().on_failure) env().on_failure(why.text());
  return why.what();
}

bool LogSegments::report_unreadable(Segment& segment, Offset offset, const Error& error) {
  const bool missing = error.code == Errc::kNotFound;
  const bool concerns_file =
      missing || is_corruption(error) || error.code == Errc::kIo || error.code == Errc::kPermission;
  if (!concerns_file) return false;

  // If the whole directory is gone, its disk may only be unmounted. The segment does not count as deleted then.
  const std::string file = segment.file().current_path();
  const bool deleted = missing && !fs_.exists(file) && fs_.exists(parent_directory(file));
  const bool fails_over = is_disk_failure(error) && failover_helps();

  MutexLock lock(mutex_);
  if (offline() || files_may_vanish() || !contains_locked(segment)) return false;
  if (fails_over) {
    lock.unlock();
    report_error(error, "reading records");
    return false;
  }
  if (deleted) segment.set_file_deleted(true);

  // Clients retry a failed read at once, so each problem is logged only the first time.
  const auto is_known = [&](const UnreadableSegment& known) {
    return known.segment.get() == &segment && (!deleted || known.failure.code == Errc::kNotFound);
  };
  if (std::ranges::any_of(unreadable_, is_known)) return deleted;

  const Failure problem = describe_unreadable(file, error, deleted);
  unreadable_.push_back({segments_.at(segment.base()), offset, problem});
  lock.unlock();
  logger().error("{}", problem);
  return deleted;
}

void LogSegments::report_readable(Segment& segment) {
  MutexLock lock(mutex_);
  segment.set_file_deleted(false);
  std::erase_if(unreadable_, [&](const UnreadableSegment& known) { return known.segment.get() == &segment; });
  lock.unlock();
  logger().info("{} can be read again", segment.file().current_path());
}

std::vector<UnreadableSegment> LogSegments::unreadable() const {
  MutexLock lock(mutex_);
  return unreadable_;
}

std::vector<LogGap> LogSegments::gaps() const {
  MutexLock lock(mutex_);
  std::vector<LogGap> out = gaps_;
  std::erase_if(out, [this](const LogGap& gap) { return gap.end <= start_offset(); });
  for (LogGap& gap : out) gap.first = std::max(gap.first, start_offset());
  return out;
}

bool LogSegments::has_missing_segments() const {
  const auto is_deleted = [](const UnreadableSegment& u) { return u.segment->file_deleted() && u.segment->size() > 0; };
  return std::ranges::any_of(gaps(), &LogGap::proven) || std::ranges::any_of(unreadable(), is_deleted);
}

std::string LogSegments::dir() const {
  MutexLock lock(mutex_);
  return dir_;
}

// A truncation cannot pin the directory's file descriptor, so it frees one if necessary. This does not repeat a failed
// sync, because the directory could not be opened.
Status LogSegments::sync_directory_entries() {
  const Status synced = fs_.sync_directory(dir());
  if (synced || synced.error().code != Errc::kTooManyOpenFiles) return synced;
  fs_.open_files().close_idle(SIZE_MAX);
  return fs_.sync_directory(dir());
}

Offset LogSegments::first_base() const {
  MutexLock lock(mutex_);
  return segments_.begin()->first;
}

size_t LogSegments::count() const {
  MutexLock lock(mutex_);
  return segments_.size();
}

int64_t LogSegments::size_bytes() const {
  MutexLock lock(mutex_);
  int64_t total = 0;
  for (const auto& [base, segment] : segments_) total += segment->size();
  return total;
}

LogSegments::View LogSegments::view() const {
  MutexLock lock(mutex_);
  return {from(INT64_MIN), truncation_count_};
}

bool LogSegments::truncated_since(const View& view) const {
  MutexLock lock(mutex_);
  return truncating_ || truncation_count_ != view.truncation_count;
}

bool LogSegments::contains(const Segment& segment) const {
  MutexLock lock(mutex_);
  return contains_locked(segment);
}

bool LogSegments::contains_locked(const Segment& segment) const {
  const auto it = segments_.find(segment.base());
  return it != segments_.end() && it->second.get() == &segment;
}

SegmentList LogSegments::from(Offset offset) const {
  auto it = segments_.upper_bound(offset);
  if (it != segments_.begin()) --it;
  SegmentList out;
  for (; it != segments_.end(); ++it) out.push_back(it->second);
  return out;
}

void LogSegments::on_appended(const Segment& segment, int64_t position, Offset first, Offset end) {
  active_size_ = segment.size();
  hints_.add({first, segment.base(), position});
  KZ_ASSERT(log_end_ <= first && first < end);  // there is only one writer
  log_end_.store(end, std::memory_order_release);
}

void LogSegments::add_active(std::shared_ptr<Segment> empty) {
  segments_.emplace(empty->base(), std::move(empty));
  active_size_ = 0;
}

void LogSegments::raise_end_to_active() {
  MutexLock lock(mutex_);
  if (active()->base() > log_end_) log_end_.store(active()->base(), std::memory_order_release);
}

std::shared_ptr<Segment> LogSegments::remove(Offset base) {
  MutexLock lock(mutex_);
  KZ_ASSERT(segments_.contains(base) && segments_.size() > 1);
  std::shared_ptr<Segment> removed = std::move(segments_.extract(base).mapped());
  layout_changed();
  return removed;
}

void LogSegments::replace(const SegmentList& old, const std::shared_ptr<Segment>& cleaned) {
  for (const auto& segment : old) segments_.erase(segment->base());
  segments_.emplace(cleaned->base(), cleaned);
  KZ_ASSERT(cleaned != active() && segments_.at(cleaned->base()) == cleaned);
  layout_changed();
}

void LogSegments::invalidate_views() {
  MutexLock lock(mutex_);
  ++truncation_count_;
}

void LogSegments::begin_truncation() {
  MutexLock lock(mutex_);
  truncating_ = true;
}

void LogSegments::finish_truncation(Offset offset, SegmentMap remaining) {
  segments_ = std::move(remaining);
  const Offset oldest = segments_.begin()->first;
  std::erase_if(gaps_, [&](const LogGap& gap) { return gap.end > offset || gap.end <= oldest; });
  ++truncation_count_;  // a cleaning pass may have begun since invalidate_views()
  KZ_ASSERT(truncating_ && !segments_.empty() && active()->base() <= offset);
  truncating_ = false;
  const Segment* const truncated = active().get();  // its corrupt part may be gone
  std::erase_if(unreadable_, [truncated](const UnreadableSegment& known) { return known.segment.get() == truncated; });
  layout_changed();
  active_size_ = active()->size();
  log_end_.store(offset, std::memory_order_release);
  log_start_.store(std::min<Offset>(log_start_, offset), std::memory_order_release);
}

Result<std::string> LogSegments::rename_for_deletion(const std::string& new_name) {
  MutexLock lock(mutex_);
  const std::string to = parent_directory(dir_) + "/" + new_name;
  const bool was_renamed = std::exchange(renamed_for_deletion_, true);  // tells readers why files disappear
  lock.unlock();
  const Status renamed = fs_.rename(dir(), to);
  lock.lock();
  if (!renamed && renamed.error().code == Errc::kDiskFull) return dir_;
  if (!renamed) {
    renamed_for_deletion_ = was_renamed;
    return std::unexpected(renamed.error());
  }
  dir_ = to;
  for (const auto& [base, segment] : segments_) segment->on_renamed(to);
  return to;
}

void LogSegments::exchange(LogSegments& future, const std::string& path) {
  future.dir_ = std::exchange(dir_, path);
  segments_.swap(future.segments_);
  gaps_.clear();  // in the copy, they may lie inside a segment
  for (const auto& [base, segment] : segments_) segment->on_renamed(path);
  log_dir_.exchange(future.log_dir_);
  active_size_ = active()->size();
  ++truncation_count_;  // a cleaning pass may have begun since invalidate_views()
  layout_changed();
  future.renamed_for_deletion_ = true;
}

void LogSegments::layout_changed() {
  hints_.clear();
  for (auto it = unreadable_.begin(); it != unreadable_.end();)
    it = contains_locked(*it->segment) ? it + 1 : unreadable_.erase(it);
  ++layout_version_;
}

}  // namespace kz::storage
