#include "storage/kafka/txn_index.h"

#include <algorithm>
#include <array>

#include "core/base/check.h"
#include "core/bytes/reader.h"
#include "core/bytes/writer.h"

namespace kz::storage {

Status TxnIndex::open(Offset base) {
  MutexLock lock(mutex_);
  MutexLock no_readers(entries_mutex_);
  entries_.clear();
  auto text = fs_.read_data_file(file_.path());
  if (!text) return text.error().code == Errc::kNotFound ? Status{} : std::unexpected(text.error());
  Reader r(as_bytes(*text));
  while (r.remaining() >= kEntrySize) {
    if (const int16_t version = r.i16(); version != 0)
      return fail(Errc::kCorrupt, "transaction index version", version);
    AbortedEntry e;
    e.producer_id = r.i64();
    e.first_offset = r.i64();
    e.last_offset = r.i64();
    e.last_stable_offset = r.i64();
    if (e.last_offset < base) return fail(Errc::kCorrupt, "transaction index offset", e.last_offset);
    entries_.push_back(e);
  }
  written_ = entries_.size();
  return {};
}

Status TxnIndex::append(const AbortedEntry& e) {
  MutexLock lock(mutex_);
  if (!stable_entries().empty() && stable_entries().back().last_offset >= e.last_offset)
    return fail(Errc::kInvalidArgument, "transaction index order", e.last_offset);
  {
    MutexLock no_readers(entries_mutex_);
    entries_.push_back(e);
  }
  unsynced_ = true;
  auto ok = write_rest();
  return !ok && is_resource_exhausted(ok.error()) ? Status{} : ok;  // the next sync writes it
}

Status TxnIndex::write_rest() {
  const std::vector<AbortedEntry>& all = stable_entries();
  KZ_ASSERT(written_ <= all.size());
  if (written_ > 0 && written_ < all.size()) {
    // A file that was deleted is created again, and would start with zeros.
    KZ_TRY(const int64_t size, file_.size());
    if (size < static_cast<int64_t>(written_ * kEntrySize)) written_ = 0;
  }
  for (; written_ < all.size(); ++written_) {
    const AbortedEntry& e = all[written_];
    std::array<std::byte, kEntrySize> bytes;
    Writer w{MutableBytes(bytes)};
    w.i16(0);
    w.i64(e.producer_id);
    w.i64(e.first_offset);
    w.i64(e.last_offset);
    w.i64(e.last_stable_offset);
    KZ_RETURN_IF_ERROR(file_.append(bytes, static_cast<int64_t>(written_ * kEntrySize)));
  }
  return {};
}

bool TxnIndex::collect(Offset from, Offset upper_bound, std::vector<AbortedEntry>& out) const {
  MutexLock lock(entries_mutex_);
  const auto first = std::ranges::lower_bound(entries_, from, {}, &AbortedEntry::last_offset);
  for (const auto& e : std::span(first, entries_.end())) {
    if (e.first_offset < upper_bound) out.push_back(e);
    if (e.last_stable_offset >= upper_bound) return true;
  }
  return false;
}

Status TxnIndex::truncate_to(Offset offset) {
  MutexLock lock(mutex_);
  const std::vector<AbortedEntry>& all = stable_entries();
  size_t keep = 0;
  while (keep < all.size() && all[keep].last_offset < offset) ++keep;
  return keep == all.size() ? Status{} : keep_first(keep);
}

Status TxnIndex::reset() {
  MutexLock lock(mutex_);
  const auto info = fs_.stat(file_.path());
  if (!info && info.error().code != Errc::kNotFound) return std::unexpected(info.error());
  return info || !stable_entries().empty() ? keep_first(0) : Status{};
}

Result<std::shared_ptr<File>> TxnIndex::pin() {
  MutexLock lock(mutex_);
  if (stable_entries().empty() && !unsynced_) return nullptr;
  return file_.pin();
}

Status TxnIndex::keep_first(size_t count) {
  KZ_ASSERT(count <= stable_entries().size());
  written_ = std::min(written_, count);
  KZ_RETURN_IF_ERROR(file_.truncate(static_cast<int64_t>(written_ * kEntrySize)));
  MutexLock no_readers(entries_mutex_);
  entries_.resize(count);
  unsynced_ = true;
  return {};
}

Status TxnIndex::sync() {
  MutexLock lock(mutex_);
  if (!unsynced_) return {};
  KZ_RETURN_IF_ERROR(write_rest());
  unsynced_ = false;
  lock.unlock();  // appends run on threads that other logs share
  const Status synced = file_.sync();
  lock.lock();
  if (!synced) unsynced_ = true;
  return synced;
}

Status TxnIndex::write_buffered() {
  MutexLock lock(mutex_);
  return write_rest();
}

std::vector<AbortedEntry> TxnIndex::entries() const {
  MutexLock lock(mutex_);
  return stable_entries();
}

}  // namespace kz::storage
