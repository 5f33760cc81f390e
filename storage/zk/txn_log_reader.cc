#include "storage/zk/txn_log_reader.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/bytes/checksum.h"
#include "core/bytes/reader.h"
#include "core/zk/protocol/txn.h"

namespace kz::storage::zk {
namespace {

constexpr int64_t kWindow = 1 << 18;
constexpr int64_t kSector = 512;
constexpr std::byte kTrailer{0x42};
constexpr int64_t kPayloadMin = 32;             // the size of a TxnHeader
constexpr int64_t kEndMarkLookaheadBytes = 16;  // bytes checked, starting at an end mark, to detect a following entry
constexpr int64_t kSearchMax = 64ll << 20;      // bytes searched after an unreadable entry

bool all_zero(Bytes bytes) {
  return std::all_of(bytes.begin(), bytes.end(), [](std::byte b) { return b == std::byte{0}; });
}

// Returns true if all bytes of the entry within one disk sector are zero. Ranges of up to 4 bytes are ignored, because
// the upper half of the checksum field is always zero.
bool has_zeroed_sectors(Bytes entry, int64_t position) {
  for (int64_t at = 0; at < std::ssize(entry);) {
    const int64_t count = std::min(kSector - (position + at) % kSector, std::ssize(entry) - at);
    if (count > 4 && all_zero(entry.subspan(static_cast<size_t>(at), static_cast<size_t>(count)))) return true;
    at += count;
  }
  return false;
}

// Returns the position of the first valid entry after position 0, or nullopt.
std::optional<int64_t> find_txn(Bytes bytes) {
  for (int64_t at = 1; at + kEntryOverhead + kPayloadMin <= std::ssize(bytes); ++at) {
    const auto first = static_cast<size_t>(at);
    // The 64-bit checksum field holds a 32-bit value.
    if (!all_zero(bytes.subspan(first, 4))) continue;
    Reader head(bytes.subspan(first + 4, 8));
    const uint32_t checksum = head.u32();
    const int64_t length = head.i32();
    if (length < kPayloadMin || at + length + kEntryOverhead > std::ssize(bytes)) continue;
    if (bytes[first + static_cast<size_t>(length) + 12] != kTrailer) continue;
    if (adler32(bytes.subspan(first + 12, static_cast<size_t>(length))) == checksum) return at;
  }
  return std::nullopt;
}

// Returns true if the bytes are a prefix of the header followed by zeros or nothing, as after a power failure.
bool unwritten_header(Bytes got) {
  Buffer whole;
  whole.i32(kz::zk::kTxnLogMagic);
  whole.i32(2);
  whole.i64(0);
  size_t same = 0;
  while (same < got.size() && got[same] == whole.bytes()[same]) ++same;
  if (same == static_cast<size_t>(kLogHeaderSize)) return false;
  return all_zero(got.subspan(same));
}

}  // namespace

Zxid LogEntry::zxid() const {
  Reader r(payload);
  r.skip(12);  // client id, cxid
  return r.i64();
}

Result<LogFileReader> LogFileReader::open(FileSystem& fs, const std::string& path) {
  KZ_TRY(auto file, fs.open(path, OpenMode::kRead));
  KZ_TRY(const int64_t size, file->size());
  LogFileReader reader(std::move(file), path, size);
  KZ_TRY(const Slice head, reader.bytes(0, std::min(size, kLogHeaderSize)));
  if (unwritten_header(head)) return reader;
  Reader r(head);
  const int32_t magic = r.i32();
  const int32_t version = r.i32();
  reader.dbid_ = r.i64();
  if (!r.ok() || magic != kz::zk::kTxnLogMagic) return fail(Errc::kCorrupt, "transaction log: invalid magic number", 0);
  if (version != 2) return fail(Errc::kUnsupportedVersion, "transaction log: format version", version);
  reader.header_ = Header::kValid;
  return reader;
}

Result<Slice> LogFileReader::bytes(int64_t position, int64_t count) {
  if (position < window_at_ || position + count > window_at_ + std::ssize(window_.bytes())) {
    const int64_t want = std::min(std::max(count, kWindow), size_ - position);
    Slice fresh = Slice::allocate(static_cast<size_t>(want));
    KZ_TRY(const size_t got, file_->pread(fresh.mutable_bytes(), position));
    window_ = fresh.sub(0, got);
    window_at_ = position;
    if (std::ssize(window_.bytes()) < count) return fail(Errc::kTruncated, "transaction log shrank", position);
  }
  return window_.sub(static_cast<size_t>(position - window_at_), static_cast<size_t>(count));
}

Result<LogEntry> LogFileReader::next() {
  LogEntry entry;
  entry.position = position_;
  if (header_ != Header::kValid || position_ >= size_) return entry;

  entry.kind = LogEntry::Kind::kTorn;
  if (size_ - position_ < 12) {
    KZ_TRY(const Slice rest, bytes(position_, size_ - position_));
    if (all_zero(rest)) entry.kind = LogEntry::Kind::kEnd;
    return entry;
  }

  KZ_TRY(const Slice head, bytes(position_, 12));
  Reader r(head);
  entry.checksum = r.u64();
  const int32_t length = r.i32();
  if (length == 0) {
    // A checksum without a length is an entry whose later sectors are missing.
    if (entry.checksum == 0) entry.kind = LogEntry::Kind::kEnd;
    return entry;
  }
  if (length < 0 || length > size_ - position_ - kEntryOverhead) return entry;

  KZ_TRY(const Slice whole, bytes(position_, length + kEntryOverhead));
  const Slice payload = whole.sub(12, static_cast<size_t>(length));
  // A payload shorter than a transaction header is invalid even if its checksum matches.
  const bool checksum_ok = length >= kPayloadMin && adler32(payload) == entry.checksum;
  if (whole.bytes().back() != kTrailer) {
    if (!checksum_ok) return entry;
    KZ_TRY(const bool written, has_data_at(position_ + length + kEntryOverhead - 1));
    if (!written) return entry;
    entry.kind = LogEntry::Kind::kBadMark;
  } else if (checksum_ok) {
    entry.kind = LogEntry::Kind::kTxn;
  } else {
    entry.kind = has_zeroed_sectors(whole, position_) ? LogEntry::Kind::kSectorsLost : LogEntry::Kind::kBadChecksum;
  }

  entry.payload = payload;
  position_ += length + kEntryOverhead;
  KZ_ASSERT(position_ <= size_);
  return entry;
}

Result<bool> LogFileReader::has_data_at(int64_t mark) {
  KZ_TRY(const Slice around, bytes(mark, std::min(kEndMarkLookaheadBytes, size_ - mark)));
  return !all_zero(around);
}

Result<LogFileReader::TrailingData> LogFileReader::trailing_data() {
  const int64_t from = header_ == Header::kValid ? position_ : 0;
  // Stop at the first window of zeros; only preallocated space follows it.
  int64_t end = from;
  while (end < size_ && end - from < kSearchMax) {
    KZ_TRY(const Slice piece, bytes(end, std::min(kWindow, size_ - end)));
    if (all_zero(piece)) break;
    end += std::ssize(piece.bytes());
  }
  KZ_TRY(const Slice rest, bytes(from, end - from));
  const auto next = find_txn(rest);
  if (!next) {
    // A closed file has no preallocated space, so zeros of any length before its last transaction are corruption.
    KZ_TRY(const bool beyond_zeros, end < size_ ? closed() : Result<bool>(false));
    return beyond_zeros ? TrailingData::kTxns : TrailingData::kNothing;
  }
  // The sector in which that transaction starts was written, so only earlier sectors can be lost.
  const int64_t unsure = std::max<int64_t>(*next - (from + *next) % kSector, 0);
  if (!has_zeroed_sectors(rest.bytes().first(static_cast<size_t>(unsure)), from)) return TrailingData::kTxns;
  KZ_TRY(const bool finished, closed());
  return finished ? TrailingData::kTxns : TrailingData::kInterrupted;
}

Result<bool> LogFileReader::closed() {
  KZ_TRY(const Slice last, bytes(size_ - 1, 1));
  if (last.bytes().back() != kTrailer) return false;
  const int64_t from = std::max<int64_t>(size_ - kSearchMax, 0);
  KZ_TRY(const Slice end, bytes(from, size_ - from));
  Bytes rest = end.bytes();
  while (const auto at = find_txn(rest)) {
    const auto length = static_cast<size_t>(Reader(rest.subspan(static_cast<size_t>(*at) + 8)).i32());
    rest = rest.subspan(static_cast<size_t>(*at + kEntryOverhead) + length - 1);  // resume at the entry's end mark
  }
  return rest.size() == 1;
}

Result<TxnLogReader> TxnLogReader::open(FileSystem& fs, const std::string& dir, Zxid from) {
  TxnLogReader reader(fs, dir, from);
  KZ_TRY(auto logs, list_by_zxid(fs, dir, kLogPrefix));
  std::vector<NamedFile> written;
  for (auto& log : logs) {
    reader.path_ = dir + "/" + log.name;
    // Normally only the last file can lack a header, but a stray empty file is skipped anywhere.
    KZ_TRY(const FileInfo info, fs.stat(reader.path_));
    if (info.size < kLogHeaderSize || &log == &logs.back()) {
      KZ_TRY(auto file, LogFileReader::open(fs, reader.path_));
      if (file.header() == LogFileReader::Header::kUnwritten) {
        KZ_TRY(const auto trailing, file.trailing_data());
        if (trailing != LogFileReader::TrailingData::kTxns) {
          reader.tail_.unwritten.push_back(reader.path_);
          continue;
        }
      }
    }
    written.push_back(std::move(log));
  }
  for (auto& log : logs_from(std::move(written), from)) reader.files_.push_back(dir + "/" + log.name);
  return reader;
}

Result<std::optional<TxnLogReader::Txn>> TxnLogReader::next() {
  while (true) {
    if (!current_) {
      if (next_file_ == files_.size()) return std::nullopt;
      path_ = files_[next_file_++];
      KZ_TRY(current_, LogFileReader::open(*fs_, path_));
    }

    KZ_TRY(LogEntry entry, current_->next());
    wrong_end_mark_ = entry.kind == LogEntry::Kind::kBadMark;
    const bool last_file = next_file_ == files_.size();
    switch (entry.kind) {
      case LogEntry::Kind::kTxn: {
        KZ_ASSERT(std::ssize(entry.payload.bytes()) >= kPayloadMin);
        const Zxid zxid = entry.zxid();
        if (zxid < from_) continue;
        bytes_ += std::ssize(entry.payload.bytes());
        return Txn{zxid, std::move(entry.payload), entry.position};
      }
      case LogEntry::Kind::kBadMark:
        return fail(Errc::kChecksum, "wrong end mark", entry.position);
      case LogEntry::Kind::kBadChecksum:
        return fail(Errc::kChecksum, "wrong checksum", entry.position);
      case LogEntry::Kind::kSectorsLost: {
        KZ_TRY(const bool closed, current_->closed());
        if (!last_file || closed || current_->at_end()) return fail(Errc::kChecksum, "wrong checksum", entry.position);
        tail_ = {std::move(tail_.unwritten), path_, entry.position, true};
        current_.reset();
        continue;
      }
      case LogEntry::Kind::kTorn:
      case LogEntry::Kind::kEnd:
        KZ_RETURN_IF_ERROR(end_file(entry));
    }
  }
}

Status TxnLogReader::end_file(const LogEntry& entry) {
  KZ_TRY(const auto trailing, current_->trailing_data());
  if (trailing == LogFileReader::TrailingData::kTxns)
    return fail(Errc::kChecksum, "an unreadable entry followed by valid transactions", entry.position);
  const bool txns = trailing == LogFileReader::TrailingData::kInterrupted;
  if (next_file_ == files_.size() && (txns || entry.kind == LogEntry::Kind::kTorn))
    tail_ = {std::move(tail_.unwritten), path_, entry.position, txns};
  current_.reset();
  return {};
}

}  // namespace kz::storage::zk
