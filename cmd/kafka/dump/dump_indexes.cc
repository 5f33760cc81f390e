// Prints the offset index and the time index, and checks each entry against the segment's log file.
#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "cmd/kafka/dump/dump_file.h"
#include "core/bytes/reader.h"
#include "core/kafka/record/varint.h"
#include "storage/kafka/batch_scan.h"
#include "storage/kafka/names.h"
#include "storage/kafka/offset_index.h"
#include "storage/kafka/time_index.h"

namespace kz::cmd {
namespace {

// An index and its log file.
struct IndexAndLog {
  Offset base = 0;
  std::string index;
  std::unique_ptr<storage::File> log;
  std::string log_file;
  int64_t log_size = 0;
};

std::string sibling_file(const std::string& file, std::string_view suffix) {
  const std::string path = storage::absolute_path(file);
  const size_t name = path.rfind('/') + 1;
  return path.substr(0, std::min(path.find('.', name), path.size())) + std::string(suffix);
}

// Apache's tool creates a missing index and then fails on its size. This returns the same error but creates nothing.
std::expected<std::string, ToolError> read_index(storage::FileSystem& fs, const std::string& file) {
  auto text = fs.read_data_file(file);
  if (text) return std::move(*text);
  if (text.error().code != Errc::kNotFound) return io_exception(file, text.error());
  return dump_error("java.lang.IllegalArgumentException", "Invalid max index size: -1", "there is no file " + file);
}

std::expected<IndexAndLog, ToolError> open_both(storage::FileSystem& fs, const std::string& file) {
  IndexAndLog out;
  KZ_TRY(out.base, base_offset_of(file));
  out.log_file = sibling_file(file, storage::kLogSuffix);
  auto log = fs.open(out.log_file, storage::OpenMode::kRead);
  if (!log) return io_exception(out.log_file, log.error());
  out.log = std::move(*log);
  const auto size = out.log->size();
  if (!size) return io_exception(out.log_file, size.error());
  out.log_size = *size;
  KZ_TRY(out.index, read_index(fs, file));
  return out;
}

std::unexpected<ToolError> corrupt_index(std::string message) {
  return dump_error("kafka.log.CorruptIndexException", std::move(message),
                    "the broker rebuilds a corrupt index at startup");
}
std::unexpected<ToolError> corrupt_log(const IndexAndLog& files, const Error& e) {
  return dump_error("org.apache.kafka.common.errors.CorruptRecordException",
                    fmt::format("Found no record batch at position {} of file {}.", e.detail, files.log_file));
}

// Checks the position of an offset index entry as FileRecords.slice does.
std::expected<void, ToolError> check_position(const IndexAndLog& files, int64_t position) {
  if (position >= 0 && position <= files.log_size) return {};
  const std::string records =
      fmt::format("FileRecords(size={}, file={}, start=0, end={})", files.log_size, files.log_file, INT32_MAX);
  return dump_error("java.lang.IllegalArgumentException",
                    position < 0 ? fmt::format("Invalid position: {} in read from {}", position, records)
                                 : fmt::format("Slice from position {} exceeds end position of {}", position, records),
                    "the index does not match this log; delete it and the broker rebuilds it at startup");
}

struct OffsetEntry {
  Offset offset = 0;
  int64_t position = 0;
};
// Parses the entries, stopping at the zero padding of an index that a running broker has preallocated.
std::vector<OffsetEntry> offset_entries(const std::string& index, Offset base) {
  std::vector<OffsetEntry> out;
  Reader r(as_bytes(index));
  while (r.remaining() >= storage::OffsetIndex::kEntrySize) {
    const int32_t relative = r.i32();
    const int32_t position = r.i32();
    if (relative == 0 && !out.empty()) break;
    out.push_back({kafka::detail::wrapping_add(base, relative), position});
  }
  return out;
}

// Returns the largest timestamp among the records of a batch, ignoring the value in its header.
int64_t largest_timestamp(Bytes batch, kafka::Decompressor& decompressor) {
  constexpr size_t kRecordBytesMax = size_t{1} << 30;
  int64_t largest = kafka::kNoTimestamp;
  if (kafka::magic_at(batch) < 2) {
    (void)kafka::for_each_legacy_record(
        batch, decompressor, kRecordBytesMax,
        [&](const kafka::LegacyRecord& r) {
          largest = std::max(largest, r.timestamp);
          return true;
        },
        false);
    return largest;
  }
  const auto body = kafka::uncompressed_body(Slice::copy_of(batch), decompressor, kRecordBytesMax);
  if (!body) return largest;
  kafka::RecordIterator records(kafka::BatchView(batch), body->bytes());
  kafka::RecordView r;
  while (records.next(r)) largest = std::max(largest, r.timestamp);
  return largest;
}

}  // namespace

std::expected<void, ToolError> dump_offset_index(storage::FileSystem& fs, const std::string& file,
                                                 const DumpOptions& options, const TextSink& out,
                                                 DumpFindings& findings) {
  KZ_TRY(const auto files, open_both(fs, file));
  const std::vector<OffsetEntry> entries = offset_entries(files.index, files.base);
  // A preallocated index that contains only zeros is also reported as empty. Apache's tool fails on it.
  if (entries.empty() || (files.log_size == 0 && entries.size() == 1 && entries[0].position == 0)) {
    if (!options.batches.json) out(file + " is empty.\n");
    return {};
  }
  if (options.index_sanity_only) {
    const size_t count = files.index.size() / storage::OffsetIndex::kEntrySize;
    const std::byte* end = as_bytes(files.index).data() + count * storage::OffsetIndex::kEntrySize;
    const Offset last = kafka::detail::wrapping_add(
        files.base, kafka::detail::load_be<int32_t>(end - storage::OffsetIndex::kEntrySize));
    if (last < files.base) {
      return corrupt_index(
          fmt::format("Corrupt index found, index file ({}) has non-zero size but the last offset is {} "
                      "which is less than the base offset {}.",
                      storage::absolute_path(file), last, files.base));
    }
    if (files.index.size() % storage::OffsetIndex::kEntrySize != 0) {
      return corrupt_index(
          fmt::format("Index file {} is corrupt, found {} bytes which is neither positive nor a multiple "
                      "of {}.",
                      storage::absolute_path(file), files.index.size(), storage::OffsetIndex::kEntrySize));
    }
    out(options.batches.json ? json_line("sound_index", {}) : file + " passed sanity check.\n");
    return {};
  }
  for (const OffsetEntry& entry : entries) {
    KZ_RETURN_IF_ERROR(check_position(files, entry.position));
    storage::HeaderScan scan(*files.log, entry.position,
                             std::min(files.log_size, entry.position + int64_t{options.message_size_max}));
    const auto batch = scan.next();
    if (!batch) return corrupt_log(files, batch.error());
    if (!*batch) {
      return dump_error(
          "java.util.NoSuchElementException", {},
          fmt::format("the index points to position {} of {}, where no complete batch of at most --max-message-size "
                      "({}) bytes begins",
                      entry.position, files.log_file, options.message_size_max));
    }
    if ((*batch)->last_offset != entry.offset) {
      findings.index_mismatch(storage::absolute_path(file), entry.offset, (*batch)->last_offset);
    }
    if (options.verify_only) continue;
    out(options.batches.json ? json_line("index_entry", {{"offset", entry.offset}, {"position", entry.position}})
                             : fmt::format("offset: {} position: {}\n", entry.offset, entry.position));
  }
  return {};
}

std::expected<void, ToolError> dump_time_index(storage::FileSystem& fs, const std::string& file,
                                               const DumpOptions& options, const TextSink& out,
                                               DumpFindings& findings) {
  KZ_TRY(auto opened, open_both(fs, file));
  const IndexAndLog& files = opened;
  KZ_TRY(const auto offset_index, read_index(fs, sibling_file(file, storage::kIndexSuffix)));
  const std::vector<OffsetEntry> positions = offset_entries(offset_index, files.base);
  const std::string path = storage::absolute_path(file);
  const Bytes index = as_bytes(files.index);
  const size_t count = index.size() / storage::TimeIndex::kEntrySize;
  const auto entry_at = [&](size_t i) {
    const std::byte* p = index.data() + i * storage::TimeIndex::kEntrySize;
    return storage::TimeEntry{kafka::detail::load_be<int64_t>(p),
                              kafka::detail::wrapping_add(files.base, kafka::detail::load_be<int32_t>(p + 8))};
  };
  if (options.index_sanity_only) {
    const storage::TimeEntry last = count > 0 ? entry_at(count - 1) : storage::TimeEntry{};
    std::string problem;
    if (count > 0 && last.timestamp < entry_at(0).timestamp) {
      problem = fmt::format("timestamp is {} which is less than the first timestamp {}", last.timestamp,
                            entry_at(0).timestamp);
    } else if (count > 0 && last.offset < files.base) {
      problem = fmt::format("offset is {} which is less than the first offset {}", last.offset, files.base);
    }
    if (!problem.empty()) {
      return corrupt_index(fmt::format(
          "Corrupt time index found, time index file ({}) has non-zero size but the last {}", path, problem));
    }
    if (index.size() % storage::TimeIndex::kEntrySize != 0) {
      return corrupt_index(
          fmt::format("Time index file {} is corrupt, found {} bytes which is neither positive nor a "
                      "multiple of {}.",
                      path, index.size(), storage::TimeIndex::kEntrySize));
    }
    out(options.batches.json ? json_line("sound_index", {}) : file + " passed sanity check.\n");
    return {};
  }
  kafka::Decompressor decompressor;
  int64_t before = kafka::kNoTimestamp;
  for (size_t i = 0; i < count; ++i) {
    const storage::TimeEntry entry = entry_at(i);
    if (entry.offset == files.base && i > 0) break;
    const auto above = std::ranges::upper_bound(positions, entry.offset, {}, &OffsetEntry::offset);
    const int64_t from = above == positions.begin() ? 0 : std::prev(above)->position;
    KZ_RETURN_IF_ERROR(check_position(files, from));
    storage::HeaderScan scan(*files.log, from, files.log_size);
    std::optional<storage::BatchInfo> batch;
    do {
      const auto next = scan.next();
      if (!next) return corrupt_log(files, next.error());
      batch = *next;
    } while (batch && batch->last_offset < entry.offset);
    if (!batch || batch->last_offset != entry.offset) {
      findings.offset_not_found(path, entry.offset, batch ? batch->last_offset : -1);
    } else {
      std::vector<std::byte> bytes(static_cast<size_t>(batch->size));
      const auto read = files.log->pread(bytes, batch->position);
      if (!read) return io_exception(files.log_file, read.error());
      if (*read < bytes.size()) break;  // the file was truncated concurrently
      const int64_t largest = largest_timestamp(bytes, decompressor);
      if (largest != entry.timestamp) findings.time_mismatch(path, entry.timestamp, largest);
      if (before >= entry.timestamp) findings.time_out_of_order(path, entry.timestamp, before);
    }
    before = entry.timestamp;
    if (options.verify_only) continue;
    out(options.batches.json ? json_line("index_entry", {{"timestamp", entry.timestamp}, {"offset", entry.offset}})
                             : fmt::format("timestamp: {} offset: {}\n", entry.timestamp, entry.offset));
  }
  return {};
}

}  // namespace kz::cmd
