#include "cmd/kafka/dump/dump_file.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/error_text.h"
#include "core/bytes/checksum.h"
#include "core/bytes/reader.h"
#include "core/kafka/json_text.h"
#include "core/kafka/storage_format/scala_order.h"
#include "core/log_state/producer_state.h"
#include "core/text/utf8.h"
#include "storage/kafka/names.h"
#include "storage/kafka/txn_index.h"

namespace kz::cmd {
namespace {

// Normalizes a path like java.io.File: collapses repeated slashes and removes a trailing one.
std::string java_file(const std::string& path) {
  std::string out;
  for (const char c : path) {
    if (c != '/' || !out.ends_with('/')) out += c;
  }
  if (out.size() > 1 && out.ends_with('/')) out.pop_back();
  return out;
}

std::string name_of(const std::string& file) { return file.substr(file.rfind('/') + 1); }

}  // namespace

DumpFindings::Pairs& DumpFindings::of(ByFile& files, const std::string& file) {
  const auto known = std::ranges::find(files, file, &ByFile::value_type::first);
  return known != files.end() ? known->second : files.emplace_back(file, Pairs{}).second;
}

// Apache's tool lists index mismatches and gaps in reverse order of discovery.
void DumpFindings::index_mismatch(const std::string& file, Offset in_index, Offset in_log) {
  Pairs& pairs = of(index_mismatches_, file);
  pairs.insert(pairs.begin(), {in_index, in_log});
}
void DumpFindings::gaps(const std::string& file, const Pairs& pairs) {
  if (!pairs.empty()) of(gaps_, file).assign(pairs.rbegin(), pairs.rend());
}

void DumpFindings::time_mismatch(const std::string& file, int64_t in_index, int64_t in_log) {
  of(time_mismatches_, file).emplace_back(in_index, in_log);
}
void DumpFindings::time_out_of_order(const std::string& file, int64_t timestamp, int64_t before) {
  of(out_of_order_, file).emplace_back(timestamp, before);
}
void DumpFindings::offset_not_found(const std::string& file, Offset in_index, Offset in_log) {
  of(not_found_, file).emplace_back(in_index, in_log);
}

std::string DumpFindings::text() const {
  std::string out;
  const auto each = [&](ByFile files, const std::string& title, bool name_file, const char* first, const char* second) {
    kafka::scala_order(files, [](const auto& file) { return java_hash(file.first); });
    for (const auto& [file, pairs] : files) {
      out += title + (name_file ? file : "") + "\n";
      for (const auto& [a, b] : pairs) out += first + std::to_string(a) + second + std::to_string(b) + "\n";
    }
  };
  each(index_mismatches_, "Mismatches in :", true, "  Index offset: ", ", log offset: ");
  each(time_mismatches_, "Found timestamp mismatch in :", true, "  Index timestamp: ", ", log timestamp: ");
  each(out_of_order_, "Found out of order timestamp in :", true,
       "  Index timestamp: ", ", Previously indexed timestamp: ");
  each(not_found_, "The following indexed offsets are not found in the log.", false,
       "Indexed offset: ", ", found log offset: ");
  each(gaps_, "Non-consecutive offsets in ", true, "  ", " is followed by ");
  return out;
}

std::string json_line(std::string_view kind, std::initializer_list<std::pair<const char*, int64_t>> fields) {
  std::string out = fmt::format("{{\"kind\":\"{}\"", kind);
  for (const auto& [name, value] : fields) out += fmt::format(",\"{}\":{}", name, value);
  return out + "}\n";
}

std::expected<Offset, ToolError> base_offset_of(const std::string& file) {
  const std::string name = name_of(file);
  const auto offset = storage::offset_of_file(name);
  if (offset) return *offset;
  return dump_error("java.lang.NumberFormatException", "For input string: \"" + name.substr(0, name.find('.')) + "\"",
                    "segment files are named after their base offset, such as 00000000000000000000.log");
}

std::unexpected<ToolError> io_exception(const std::string& file, const Error& error) {
  if (error.code == Errc::kNotFound) return dump_error("java.nio.file.NoSuchFileException", file);
  return dump_error("java.io.IOException", file, error_text(error));
}

std::expected<void, ToolError> dump_txn_index(storage::FileSystem& fs, const std::string& file,
                                              const DumpOptions& options, const TextSink& out) {
  KZ_RETURN_IF_ERROR(base_offset_of(file));
  const auto text = fs.read_data_file(file);
  if (!text && text.error().code == Errc::kNotFound) return {};
  if (!text) return io_exception(file, text.error());
  Reader r(as_bytes(*text));
  while (r.remaining() >= storage::TxnIndex::kEntrySize) {
    // Apache's tool reads only the high byte of the version, so it sees 0 for all versions below 256.
    const auto version = static_cast<int8_t>(r.i16() >> 8);
    if (version > 0) {
      return dump_error(
          "org.apache.kafka.common.KafkaException",
          fmt::format("Unexpected aborted transaction version {} in transaction index {}, current version is 0",
                      version, storage::absolute_path(file)));
    }
    const int64_t producer = r.i64(), first = r.i64(), last = r.i64(), stable = r.i64();
    if (options.batches.json) {
      out(json_line(
          "aborted_transaction",
          {{"producer_id", producer}, {"first_offset", first}, {"last_offset", last}, {"last_stable_offset", stable}}));
      continue;
    }
    out(fmt::format("version: {} producerId: {} firstOffset: {} lastOffset: {} lastStableOffset: {}\n", version,
                    producer, first, last, stable));
  }
  return {};
}

std::expected<void, ToolError> dump_snapshot(storage::FileSystem& fs, const std::string& file,
                                             const DumpOptions& options, const TextSink& out, const TextSink& err) {
  const auto text = fs.read_data_file(file);
  if (!text) return io_exception(file, text.error());
  auto snapshot = log_state::SnapshotReader::open(*text);
  if (!snapshot) {
    const Bytes bytes = as_bytes(*text);
    switch (snapshot.error().code) {
      case Errc::kUnsupportedVersion:
        err(fmt::format("Snapshot contained an unknown file version {}\n", snapshot.error().detail));
        break;
      case Errc::kChecksum:
        err(fmt::format("Snapshot is corrupt (CRC is no longer valid). Stored crc: {}. Computed crc: {}\n",
                        kafka::detail::load_be<uint32_t>(bytes.data() + 2), crc32c(bytes.subspan(6))));
        break;
      default:
        err("Snapshot failed schema validation: Error reading field 'producer_entries': "
            "java.nio.BufferUnderflowException\n");
    }
    return {};
  }
  int64_t id = 0;
  log_state::ProducerState s;
  while (snapshot->next(id, s)) {
    if (options.batches.json) {
      const log_state::ProducerBatch last = s.batch_count > 0 ? s.batches[0] : log_state::ProducerBatch{};
      out(json_line("producer", {{"producer_id", id},
                                 {"producer_epoch", s.epoch},
                                 {"coordinator_epoch", s.coordinator_epoch},
                                 {"transaction_first_offset", s.current_txn_first_offset},
                                 {"last_timestamp", s.last_timestamp},
                                 {"last_offset", s.batch_count > 0 ? last.last_offset : -1},
                                 {"last_sequence", s.batch_count > 0 ? last.last_sequence : -1}}));
      continue;
    }
    std::string line = fmt::format(
        "producerId: {} producerEpoch: {} coordinatorEpoch: {} currentTxnFirstOffset: {} lastTimestamp: {} ", id,
        s.epoch, s.coordinator_epoch,
        s.current_txn_first_offset < 0 ? "OptionalLong.empty"
                                       : fmt::format("OptionalLong[{}]", s.current_txn_first_offset),
        s.last_timestamp);
    if (s.batch_count > 0) {
      const log_state::ProducerBatch& b = s.batches[0];
      line += fmt::format("firstSequence: {} lastSequence: {} lastOffset: {} offsetDelta: {} timestamp: {}",
                          b.first_sequence(), b.last_sequence, b.last_offset, b.offset_delta, b.timestamp);
    }
    out(line + "\n");
  }
  return {};
}

std::expected<void, ToolError> dump_file(storage::FileSystem& fs, const std::string& path, const DumpOptions& options,
                                         const TextSink& out, const TextSink& err, DumpFindings& findings) {
  const std::string file = java_file(path);
  if (options.batches.json) {
    std::string quoted;
    kafka::json_string(quoted, file);
    out("{\"kind\":\"file\",\"name\":" + quoted + "}\n");
  } else {
    out("Dumping " + file + "\n");
  }
  const std::string name = name_of(file);
  const size_t dot = name.rfind('.');
  if (dot == std::string::npos) {
    return std::unexpected(
        ToolError("java.lang.StringIndexOutOfBoundsException",
                  fmt::format("begin -1, end {}, length {}", name.size(), name.size()),
                  "--files takes the files of a partition's directory: .log, .index, .timeindex, .txnindex, .snapshot",
                  ToolErrc::kUnknownFileType));
  }
  const std::string_view suffix = std::string_view(name).substr(dot);
  if (suffix == storage::kLogSuffix || suffix == ".checkpoint") return dump_segment(fs, file, options, out, findings);
  if (suffix == storage::kIndexSuffix) return dump_offset_index(fs, file, options, out, findings);
  if (suffix == storage::kTimeIndexSuffix) return dump_time_index(fs, file, options, out, findings);
  if (suffix == storage::kSnapshotSuffix) return dump_snapshot(fs, file, options, out, err);
  if (suffix == storage::kTxnIndexSuffix) return dump_txn_index(fs, file, options, out);
  err("Ignoring unknown file " + file + "\n");
  return {};
}

}  // namespace kz::cmd
