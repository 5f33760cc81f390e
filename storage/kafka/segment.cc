#include "storage/kafka/segment.h"

#include <algorithm>
#include <cerrno>
#include <functional>
#include <utility>

#include "core/base/check.h"
#include "core/base/corruption.h"
#include "core/base/planted_bugs.h"
#include "core/base/saturating_add.h"
#include "core/kafka/record/batch.h"
#include "core/kafka/record/compress.h"
#include "core/kafka/record/legacy.h"
#include "core/kafka/record/walk.h"
#include "storage/file_error.h"
#include "storage/kafka/names.h"

namespace kz::storage {

Segment::Segment(FileSystem& fs, const std::string& dir, Offset base, std::string_view suffix)
    : fs_(fs),
      dir_(dir),
      file_suffix_(suffix),
      base_(base),
      file_(fs, path(kLogSuffix), OpenMode::kReadWrite),
      offset_index_(fs, path(kIndexSuffix), base),
      time_index_(fs, path(kTimeIndexSuffix), base),
      txn_index_(fs, path(kTxnIndexSuffix)),
      max_timestamp_{-1, base} {}

std::string Segment::path(std::string_view suffix) const {
  return dir_ + "/" + segment_file_name(base_, suffix) + file_suffix_ +
         (rebuilding_index_ && suffix == kIndexSuffix ? ".tmp" : "");
}

Result<std::shared_ptr<Segment>> Segment::create(FileSystem& fs, const std::string& dir, Offset base, int64_t now_ms,
                                                 int64_t preallocate_bytes, std::string_view suffix) {
  std::shared_ptr<Segment> s(new Segment(fs, dir, base, suffix));
  s->created_ms_ = now_ms;
  // A file with a suffix is left over from an earlier attempt. Without one, only an empty file may be taken over.
  KZ_TRY(auto file, fs.open(s->file_.path(), suffix.empty() ? OpenMode::kCreate : OpenMode::kTruncate));
  KZ_TRY(const int64_t size, file->size());
  if (size > 0) return failed_on(file->path(), {Errc::kExists, "create", EEXIST});
  const Status created_files = s->create_files(std::move(file), preallocate_bytes);
  if (created_files) return s;
  // Remove the partial files. The previous segment may now grow past `base`, and at the next startup a leftover file
  // would hide those records. Startup removes files with a suffix.
  if (const Status removed = s->remove_files(); !removed && suffix.empty())
    return fail(Errc::kIo, removed.error().what, removed.error().detail);
  return std::unexpected(created_files.error());
}

Status Segment::create_files(std::unique_ptr<File> file, int64_t preallocate_bytes) {
  // The file is closed again until the first write, because most partitions of a large cluster are idle.
  if (preallocate_bytes > 0) {
    KZ_RETURN_IF_ERROR(file->truncate(preallocate_bytes));
    preallocated_ = true;
  }
  file.reset();
  file_.expect_end(0, std::max<int64_t>(preallocate_bytes, 0));
  KZ_RETURN_IF_ERROR(offset_index_.create(true));
  KZ_RETURN_IF_ERROR(time_index_.create(true));
  return txn_index_.reset();
}

Result<std::shared_ptr<Segment>> Segment::open(FileSystem& fs, const std::string& dir, Offset base) {
  std::shared_ptr<Segment> s(new Segment(fs, dir, base));
  KZ_TRY(const FileInfo info, fs.stat(s->file_.path()));
  s->size_ = info.size;
  s->file_.expect_end(info.size, info.size);
  s->created_ms_ = info.mtime_ms;
  return s;
}

Status Segment::open_indexes() {
  KZ_RETURN_IF_ERROR(offset_index_.open());
  // The search for the log end starts at the last index entry. An entry past the end of the file would make the segment
  // appear empty.
  const int64_t last = offset_index_.lookup(offset_index_.last_offset()).position;
  if (last != 0 && last >= size()) return fail(Errc::kCorrupt, "offset index", last);

  if (auto ok = time_index_.open(); !ok) {
    if (ok.error().code != Errc::kNotFound) return ok;
    KZ_RETURN_IF_ERROR(time_index_.create(true));
  }
  KZ_RETURN_IF_ERROR(txn_index_.open(base_));

  offset_index_.file().release_memory();  // reopened on the first lookup
  time_index_.file().release_memory();
  MutexLock lock(mutex_);
  max_timestamp_ = time_index_.last();
  return {};
}

Result<bool> Segment::indexes_match() {
  const OffsetPosition last = offset_index_.lookup(offset_index_.last_offset());
  if (offset_index_.count() > 0) {
    KZ_TRY(const OffsetPosition usable, confirmed(last, DiskWait::kAllowed));
    if (last.position == 0 || usable.position != last.position) return false;  // the first batch never gets an entry
  }

  // The batches from the last index entry on must reach its offset, and none may exceed the largest timestamp.
  const TimeEntry largest = time_index_.last();
  Offset last_offset = base_;
  HeaderScan scan(file_, last.position, size());
  for (;;) {
    KZ_TRY(const auto batch, scan.next());
    if (!batch) break;
    if (batch->max_timestamp > largest.timestamp) return false;
    last_offset = batch->last_offset;
  }
  if (last_offset < last.offset) return false;

  // The last entry of the time index must name a batch with that timestamp.
  if (time_index_.count() > 0) {
    KZ_TRY(const bool found, has_timestamp(largest));
    if (!found) return false;
  }
  return txn_index_matches();
}

Result<bool> Segment::has_timestamp(TimeEntry entry) {
  KZ_TRY(const auto batch, find(entry.offset, size()));
  return batch && batch->max_timestamp == entry.timestamp;
}

Result<bool> Segment::txn_index_matches() {
  const std::vector<AbortedEntry> entries = txn_index_.entries();
  if (entries.empty()) return true;
  if (std::ranges::adjacent_find(entries, std::greater_equal(), &AbortedEntry::last_offset) != entries.end())
    return false;

  // The last entry must name a marker of its producer.
  KZ_TRY(const auto found, find(entries.back().last_offset, size()));
  if (!found || found->magic != 2 || found->last_offset != entries.back().last_offset) return false;
  std::array<std::byte, kafka::kBatchHeaderSize> header{};
  KZ_RETURN_IF_ERROR(file_.pread(header, found->position));
  const kafka::BatchView marker{Bytes(header)};
  return marker.control() && marker.producer_id() == entries.back().producer_id;
}

// An index has no checksum. A wrong entry would make a read skip records, or take an intact segment for corrupt.
Result<OffsetPosition> Segment::confirmed(OffsetPosition entry, DiskWait wait) {
  constexpr int kEntriesTried = 4;
  for (int tried = 0; tried < kEntriesTried && entry.position > 0; ++tried) {
    std::array<std::byte, kafka::kBatchHeaderSize> header;
    const Result<size_t> got = file_.read_at(header, entry.position, wait);
    if (!got && got.error().code == Errc::kWouldBlock) return std::unexpected(got.error());
    if (!got) return entry;  // the caller's own read reports the error
    // A message of magic 0 or 1 stores only its last offset, which may be above that of the entry.
    const auto batch = parse_batch_info(Bytes(header).first(*got), entry.position);
    if (batch && fits(batch->last_offset) && (batch->magic < 2 || batch->base_offset <= entry.offset)) return entry;

    KZ_TRY(const OffsetPosition previous, offset_index_.lookup(entry.offset - 1, wait));
    if (previous.position >= entry.position) break;
    entry = previous;
  }
  return OffsetPosition{base_, 0};
}

int64_t Segment::position_before(Offset target) {
  return confirmed(offset_index_.lookup(target), DiskWait::kAllowed)->position;
}

void Segment::add_recent_batch(const BatchInfo& batch) {
  MutexLock lock(mutex_);
  recent_.resize(kRecent);
  recent_[recent_count_++ % kRecent] = batch;
}

Status Segment::append(Bytes records, std::span<const BatchInfo> batches, int64_t index_interval_bytes) {
  KZ_ASSERT(!batches.empty() && batches.front().position == size());
  KZ_ASSERT(batches.back().position + batches.back().size == size() + std::ssize(records));
  if (!fits(batches.back().last_offset))
    return fail(Errc::kOutOfRange, "offset in segment", batches.back().last_offset);

  const Status written = [&] {
    if (planted_bugs.keep_torn_batch) return file_.pwrite(records, size());
    return file_.append(records, size());
  }();
  unsynced_ = true;  // the removal of a partial write must become durable too
  KZ_RETURN_IF_ERROR(written);

  if (size() == 0) first_timestamp_ = batches.front().max_timestamp;
  for (const BatchInfo& batch : batches) {
    KZ_RETURN_IF_ERROR(index_batch(batch, index_interval_bytes));
    add_recent_batch(batch);
  }
  size_.store(size() + static_cast<int64_t>(records.size()), std::memory_order_release);
  return {};
}

// Looks for the batch that contains `target` among the recently appended ones.
std::optional<BatchInfo> Segment::recent(Offset target, int64_t limit) const {
  MutexLock lock(mutex_);
  const size_t have = std::min(recent_count_, kRecent);
  for (size_t back = 1; back <= have; ++back) {
    const BatchInfo& b = recent_[(recent_count_ - back) % kRecent];
    if (b.base_offset <= target && target <= b.last_offset && b.position + b.size <= limit) return b;
    if (b.last_offset < target) break;
  }
  return std::nullopt;
}

Result<std::optional<BatchInfo>> Segment::find(Offset target, int64_t limit, int64_t* valid_end, DiskWait wait) {
  if (auto hit = recent(target, limit)) return hit;
  KZ_TRY(const OffsetPosition indexed, offset_index_.lookup(target, wait));
  KZ_TRY(const OffsetPosition start, confirmed(indexed, wait));
  HeaderScan scan(file_, start.position < limit ? start.position : 0, limit, wait);
  for (;;) {
    KZ_TRY(const auto batch, scan.next());
    if (!batch && valid_end != nullptr) *valid_end = scan.position();
    if (!batch || batch->last_offset >= target) return batch;
  }
}

Result<OffsetPosition> Segment::last_boundary(int64_t from, int64_t position, DiskWait wait) {
  KZ_TRY(const OffsetPosition entry, offset_index_.lookup_position(position, wait));
  KZ_TRY(const OffsetPosition indexed, entry.position > from ? confirmed(entry, wait) : entry);
  HeaderScan scan(file_, std::max(from, indexed.position), position, wait);
  OffsetPosition out{-1, from};
  if (indexed.position > from) out.position = indexed.position;
  for (;;) {
    KZ_TRY(const auto batch, scan.next());
    if (!batch) {
      // The header of the batch that did not fit gives the next offset without another read.
      if (out.offset < 0 && out.position > from) out.offset = scan.last_seen_base();
      return out;
    }
    out = {batch->last_offset + 1, batch->position + batch->size};
  }
}

Result<Chain> Segment::slice(int64_t position, int64_t size, DiskWait wait) {
  Chain out;
  if (size <= 0) return out;
  KZ_TRY(auto file, file_.pin(wait));
  if (wait == DiskWait::kNever && !file->is_cached(position, size)) return fail(Errc::kWouldBlock, "log segment");
  if (const int fd = file->fd(); fd >= 0) {
    out.append(FileSlice{fd, position, size, std::move(file)});
    return out;
  }
  Slice bytes = Slice::allocate(static_cast<size_t>(size));
  KZ_TRY(const size_t got, file->pread(bytes.mutable_bytes(), position));
  out.append(bytes.sub(0, got));
  return out;
}

Result<Offset> Segment::read_next_offset() {
  // Scan from the last index entry. At most one index interval and one batch follow it.
  const OffsetPosition start = offset_index_.lookup(offset_index_.last_offset());
  HeaderScan scan(file_, start.position, size());
  Offset next = base_;
  for (;;) {
    KZ_TRY(const auto batch, scan.next());
    if (!batch) break;
    next = saturating_add(batch->last_offset, 1);
  }
  if (planted_bugs.keep_torn_batch) return next;
  if (scan.position() < size()) return fail(Errc::kTruncated, "partial batch", scan.position());
  return next;
}

namespace {

// Returns the first record of a v2 batch at or after both `timestamp` and `from`. Decompresses through a small window,
// because a valid batch may be hundreds of megabytes uncompressed.
Result<std::optional<TimestampOffset>> first_record_at(const kafka::BatchView& batch, int64_t timestamp, Offset from) {
  kafka::Decompressor decompressor;
  KZ_RETURN_IF_ERROR(decompressor.open(batch.codec(), batch.body()));
  std::vector<std::byte> window;
  kafka::StreamWalk records(decompressor, window, SIZE_MAX);
  kafka::WalkedRecord record;
  for (int32_t i = 0; i < batch.count(); ++i) {
    if (records.next(record) != nullptr) {
      if (records.failed()) return fail(Errc::kMalformed, "compressed records", batch.base_offset());
      break;
    }
    const auto created = static_cast<uint64_t>(batch.base_timestamp()) + static_cast<uint64_t>(record.timestamp_delta);
    const int64_t time = batch.log_append_time() ? batch.max_timestamp() : static_cast<int64_t>(created);
    const Offset offset = batch.offset_at(record.offset_delta);
    if (time >= timestamp && offset >= from) return TimestampOffset{time, offset, batch.leader_epoch()};
  }
  return std::nullopt;
}

}  // namespace

Result<std::optional<TimestampOffset>> Segment::find_by_timestamp(int64_t timestamp, Offset from, int64_t limit) {
  // Start at the time index's entry if the segment confirms it, and otherwise at `from`.
  const TimeEntry entry = time_index_.lookup(timestamp);
  KZ_TRY(const bool usable, entry.offset > from ? has_timestamp(entry) : false);
  HeaderScan headers(file_, position_before(usable ? entry.offset : from), limit);
  constexpr size_t kBatchMax = size_t{1} << 30;

  // Skip batches by their headers. Only a batch that can contain the record is read and decompressed.
  for (;;) {
    KZ_TRY(const auto info, headers.next());
    if (!info) return std::nullopt;
    if (info->last_offset < from || (info->max_timestamp < timestamp)) continue;
    Slice batch = Slice::allocate(static_cast<size_t>(info->size));
    KZ_TRY(const size_t got, file_.pread(batch.mutable_bytes(), info->position));
    if (got != batch.size()) return std::nullopt;

    std::optional<TimestampOffset> found;
    if (info->magic == 2) {
      KZ_TRY(found, first_record_at(kafka::BatchView(batch.bytes()), timestamp, from));
    } else {
      kafka::Decompressor decompressor;
      KZ_RETURN_IF_ERROR(kafka::for_each_legacy_record(batch.bytes(), decompressor, kBatchMax, [&](const auto& r) {
        if (r.timestamp >= timestamp && r.offset >= from) found = TimestampOffset{r.timestamp, r.offset, -1};
        return !found;
      }));
    }
    if (found) return found;
  }
}

TimeEntry Segment::max_timestamp() const {
  MutexLock lock(mutex_);
  return max_timestamp_;
}

void Segment::raise_max_timestamp(TimeEntry entry) {
  MutexLock lock(mutex_);
  if (entry.timestamp > max_timestamp_.timestamp) max_timestamp_ = entry;
}

int64_t Segment::largest_timestamp() const {
  if (const TimeEntry t = max_timestamp(); t.timestamp >= 0) return t.timestamp;
  const auto info = fs_.stat(file_.current_path());
  if (info) return info->mtime_ms;
  return info.error().code == Errc::kNotFound ? created_ms_ : INT64_MAX;
}

int64_t Segment::modified_ms() const {
  const auto info = fs_.stat(file_.current_path());
  return info ? info->mtime_ms : created_ms_;
}

bool Segment::should_roll(const LogConfig& config, int64_t jitter_ms, size_t incoming_bytes,
                          int64_t incoming_max_timestamp, Offset incoming_last, int64_t now_ms) {
  const int64_t have = size();
  if (have > config.segment_bytes - static_cast<int64_t>(incoming_bytes)) return true;
  if (offset_index_.full(config.segment_index_bytes) || time_index_.full(config.segment_index_bytes)) return true;
  if (!fits(incoming_last)) return true;

  if (have == 0) return false;
  if (file_deleted_) return true;

  // The segment's age is the difference between the timestamps of the incoming records and of its first batch. Only if
  // that batch has no timestamp is it measured with the clock.
  if (!first_timestamp_) {
    HeaderScan scan(file_, 0, have);
    const auto first = scan.next();
    first_timestamp_ = first && *first ? (*first)->max_timestamp : -1;
  }
  const int64_t newest = std::max<int64_t>(incoming_max_timestamp, -1);  // client-supplied, so it may be any value
  const int64_t waited = *first_timestamp_ >= 0 ? newest - *first_timestamp_ : now_ms - created_ms_;
  return waited > config.roll_ms() - jitter_ms;
}

Status Segment::seal() {
  const TimeEntry t = max_timestamp();
  KZ_RETURN_IF_ERROR(time_index_.maybe_append(t.timestamp, t.offset));
  if (preallocated_ && !file_deleted_) {
    KZ_RETURN_IF_ERROR(file_.truncate(size()));
    preallocated_ = false;
    unsynced_ = true;
  }
  // Retention must roll before it can delete the active segment, so this must work on a full disk.
  for (IndexFile* const index : {&offset_index_.file(), &time_index_.file()}) {
    if (auto ok = index->flush(false); !ok && ok.error().code != Errc::kDiskFull) return ok;
    index->release_memory();
  }
  return {};
}

Status Segment::sync() {
  if (!file_deleted_ && unsynced_.exchange(false)) {
    if (auto ok = file_.sync(); !ok) {
      unsynced_ = true;
      return ok;
    }
  }
  KZ_RETURN_IF_ERROR(offset_index_.file().flush(true));
  KZ_RETURN_IF_ERROR(time_index_.file().flush(true));
  return txn_index_.sync();
}

Status Segment::write_buffered() {
  KZ_RETURN_IF_ERROR(offset_index_.file().flush(false));
  KZ_RETURN_IF_ERROR(time_index_.file().flush(false));
  return txn_index_.write_buffered();
}

Status Segment::load_max_timestamp() {
  TimeEntry largest = time_index_.last();
  HeaderScan scan(file_, position_before(largest.offset), size());
  while (true) {
    const auto batch = scan.next();
    if (!batch && !is_corruption(batch.error())) return std::unexpected(batch.error());
    if (!batch || !*batch) break;
    if ((*batch)->max_timestamp > largest.timestamp) largest = {(*batch)->max_timestamp, (*batch)->last_offset};
  }
  MutexLock lock(mutex_);
  max_timestamp_ = largest;
  return {};
}

Result<Segment::PinnedFiles> Segment::pin_files() {
  PinnedFiles pinned;
  KZ_TRY(pinned[0], file_.pin());
  KZ_TRY(pinned[1], offset_index_.file().pin());
  KZ_TRY(pinned[2], time_index_.file().pin());
  KZ_TRY(pinned[3], txn_index_.pin());
  return pinned;
}

Result<Offset> Segment::end_after_truncation(Offset offset) {
  KZ_TRY(const auto removed, find(offset, size()));
  if (removed && removed->base_offset == offset) return offset;
  const int64_t kept_bytes = removed ? removed->position : size();
  if (kept_bytes == 0) return base_;

  // The log has a gap before `offset`, ends before it, or has a batch that spans it. Find the last kept batch.
  KZ_TRY(const OffsetPosition indexed, confirmed(offset_index_.lookup_position(kept_bytes - 1), DiskWait::kAllowed));
  HeaderScan scan(file_, indexed.position, kept_bytes);
  for (Offset end = offset;;) {
    KZ_TRY(const auto batch, scan.next());
    if (!batch) return end;
    end = std::clamp(batch->last_offset, base_ - 1, offset - 1) + 1;
  }
}

Status Segment::truncate_to(Offset offset, int64_t now_ms) {
  KZ_TRY(const auto at, find(offset, size()));
  KZ_RETURN_IF_ERROR(offset_index_.truncate_to(offset));
  KZ_RETURN_IF_ERROR(time_index_.truncate_to(offset));
  KZ_RETURN_IF_ERROR(txn_index_.truncate_to(offset));
  if (at) KZ_RETURN_IF_ERROR(truncate_file(at->position));
  if (size() == 0) {
    created_ms_ = now_ms;
    first_timestamp_.reset();
  }
  bytes_since_index_entry_ = 0;
  return load_max_timestamp();
}

Status Segment::truncate_file(int64_t size) {
  KZ_ASSERT(size >= 0);
  {
    MutexLock lock(mutex_);
    recent_count_ = 0;
  }
  // Sync even if recovery truncates nothing: the writes of a killed process may only be in the page cache.
  if (size_ > 0) unsynced_ = true;
  if (size >= size_) return {};
  const int64_t before = size_.exchange(size);
  auto ok = file_.truncate(size);
  if (!ok) size_ = before;  // for example, no file descriptor was available
  return ok;
}

Status Segment::change_suffix(std::string suffix) {
  file_suffix_ = std::move(suffix);
  const auto ignore_missing = [](Status ok) { return !ok && ok.error().code == Errc::kNotFound ? Status{} : ok; };
  KZ_RETURN_IF_ERROR(ignore_missing(file_.rename(path(kLogSuffix))));
  KZ_RETURN_IF_ERROR(ignore_missing(offset_index_.file().rename(path(kIndexSuffix))));
  KZ_RETURN_IF_ERROR(ignore_missing(time_index_.file().rename(path(kTimeIndexSuffix))));
  return ignore_missing(txn_index_.rename(path(kTxnIndexSuffix)));
}

void Segment::clear_recent_batches() {
  MutexLock lock(mutex_);
  recent_ = decltype(recent_)();
  recent_count_ = 0;
}

Status Segment::remove_files() {
  for (const auto ext : {kLogSuffix, kIndexSuffix, kTimeIndexSuffix, kTxnIndexSuffix})
    if (auto ok = fs_.remove(path(ext)); !ok && ok.error().code != Errc::kNotFound) return ok;
  return {};
}

void Segment::on_renamed(const std::string& dir) {
  dir_ = dir;
  file_.on_renamed(path(kLogSuffix));
  offset_index_.file().on_renamed(path(kIndexSuffix));
  time_index_.file().on_renamed(path(kTimeIndexSuffix));
  txn_index_.on_renamed(path(kTxnIndexSuffix));
}

// Removes the old index instead of renaming it, because a rename may need disk space.
Status Segment::begin_index_rebuild() {
  if (auto ok = fs_.remove(path(kIndexSuffix)); !ok && ok.error().code != Errc::kNotFound) return ok;
  rebuilding_index_ = true;
  offset_index_.file().release_memory();
  offset_index_.file().on_renamed(path(kIndexSuffix));
  return {};
}

Status Segment::finish_index_rebuild() {
  KZ_RETURN_IF_ERROR(sync());
  KZ_RETURN_IF_ERROR(offset_index_.file().rename(dir_ + "/" + segment_file_name(base_, kIndexSuffix)));
  rebuilding_index_ = false;
  return {};
}

Status Segment::reset_indexes() {
  KZ_RETURN_IF_ERROR(offset_index_.create(false));
  KZ_RETURN_IF_ERROR(time_index_.create(false));
  KZ_RETURN_IF_ERROR(txn_index_.reset());
  bytes_since_index_entry_ = 0;
  MutexLock lock(mutex_);
  max_timestamp_ = {-1, base_};
  return {};
}

// Adds an index entry for a batch that is more than one interval after the previous entry, like LogSegment.recover.
Status Segment::index_batch(const BatchInfo& batch, int64_t index_interval_bytes) {
  TimeEntry largest;
  {
    MutexLock lock(mutex_);
    const Offset offset = batch.offset_of_max_timestamp >= 0 ? batch.offset_of_max_timestamp : batch.last_offset;
    if (batch.max_timestamp > max_timestamp_.timestamp) max_timestamp_ = {batch.max_timestamp, offset};
    largest = max_timestamp_;
  }
  if (bytes_since_index_entry_ > index_interval_bytes) {
    KZ_RETURN_IF_ERROR(offset_index_.append(batch.last_offset, batch.position));
    KZ_RETURN_IF_ERROR(time_index_.maybe_append(largest.timestamp, largest.offset));
    bytes_since_index_entry_ = 0;
  }
  bytes_since_index_entry_ += batch.size;
  return {};
}

}  // namespace kz::storage
