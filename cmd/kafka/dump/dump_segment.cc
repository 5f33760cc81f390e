// Prints a log file. The file is split into chunks of whole batches, which are formatted in parallel and printed in
// order.
#include <fmt/format.h>

#include <algorithm>
#include <future>

#include "cmd/kafka/dump/dump_file.h"
#include "cmd/process/control_group.h"
#include "storage/kafka/names.h"

namespace kz::cmd {
namespace {

constexpr size_t kChunkBytes = size_t{1} << 20;
constexpr int64_t kHeaderUpToMagic = 17;
constexpr unsigned kWorkersMax = 8;

// Reads and formats one chunk at a time.
struct ChunkWorker {
  explicit ChunkWorker(std::unique_ptr<RecordDecoder> d, const BatchTextOptions& options)
      : decoder(std::move(d)), text(options, decoder.get()) {}

  // Reads as many whole batches at `position` as fit in a chunk, or a single larger batch. Sets `used` to 0 if no
  // complete batch remains. Sets `corrupt` to the exception that Apache's tool throws after these batches, if any.
  std::expected<void, ToolError> read(storage::File& file, const std::string& name, int64_t position, int64_t end) {
    at = position;
    used = 0;
    corrupt.reset();
    size_t want = kChunkBytes;
    for (;;) {
      want = std::min(want, static_cast<size_t>(end - position));
      if (bytes.size() < want) bytes.resize(want);
      const auto size = file.pread(MutableBytes(bytes).first(want), position);
      if (!size) return io_exception(name, size.error());
      const int64_t more = scan(Bytes(bytes).first(*size), name, end - position);
      if (used > 0 || more == 0 || *size < want) return {};
      want = static_cast<size_t>(more);
    }
  }

  void render() {
    text.clear();
    for (size_t i = 0; i < used && result;) {
      const auto size = static_cast<size_t>(*kafka::batch_size_at(Bytes(bytes).subspan(i)));
      result = text.add(Bytes(bytes).subspan(i, size), at + static_cast<int64_t>(i));
      i += size;
    }
    if (result && corrupt) result = std::unexpected(*corrupt);
  }

  std::unique_ptr<RecordDecoder> decoder;
  BatchText text;
  std::vector<std::byte> bytes;
  int64_t at = 0;
  size_t used = 0;
  std::optional<ToolError> corrupt;
  std::expected<void, ToolError> result;
  std::future<void> done;  // declared last, so that its destructor waits before the other members are destroyed

 private:
  // Adds the sizes of the whole batches in `piece` to `used`. If even the first batch does not fit, returns its size;
  // otherwise returns 0.
  int64_t scan(Bytes piece, const std::string& name, int64_t left) {
    for (;;) {
      const Bytes rest = piece.subspan(used);
      const int64_t remaining = left - static_cast<int64_t>(used);
      if (remaining <= kHeaderUpToMagic) return 0;
      if (rest.size() < kafka::kLogOverhead) return 0;
      const auto size = kafka::batch_size_at(rest);
      if (!size) {
        const auto claimed = kafka::detail::load_be<int32_t>(rest.data() + 8);
        corrupt = ToolError(
            "org.apache.kafka.common.errors.CorruptRecordException",
            fmt::format("Found record size {} smaller than minimum record overhead (14) in file {}.", claimed, name),
            fmt::format(
                "the batches before position {} are intact; with log.preallocate, the active segment ends in zeros",
                at + static_cast<int64_t>(used)));
        return 0;
      }
      if (*size > remaining) return 0;
      if (*size > static_cast<int64_t>(rest.size())) return used == 0 ? *size : 0;
      used += static_cast<size_t>(*size);
    }
  }
};

// KRaft snapshots are named with 20 digits (end offset), '-' and 10 digits (epoch).
std::expected<std::string, ToolError> snapshot_title(const std::string& file) {
  const std::string name = file.substr(file.rfind('/') + 1);
  if (name == "bootstrap.checkpoint") return "KRaft bootstrap snapshot\n";
  const size_t dash = name.find('-');
  const auto offset = storage::offset_of_file(name.substr(0, dash));
  const auto epoch = dash == std::string::npos ? std::nullopt : storage::offset_of_file(name.substr(dash + 1));
  if (!offset || !epoch) {
    return dump_error("java.lang.NumberFormatException", "For input string: \"" + name.substr(0, 20) + "\"",
                      "snapshots are named OFFSET-EPOCH.checkpoint");
  }
  return fmt::format("Snapshot end offset: {}, epoch: {}\n", *offset, *epoch);
}

}  // namespace

std::expected<void, ToolError> dump_segment(storage::FileSystem& fs, const std::string& file,
                                            const DumpOptions& options, const TextSink& out, DumpFindings& findings) {
  auto decoder = make_record_decoder(options.decoder);
  if (!decoder) return std::unexpected(decoder.error());
  if (file.ends_with(storage::kLogSuffix)) {
    KZ_TRY(const auto base, base_offset_of(file));
    if (!options.batches.json) out(fmt::format("Log starting offset: {}\n", base));
  } else {
    KZ_TRY(const auto title, snapshot_title(file));
    if (!options.batches.json) out(title);
  }
  const auto log = fs.open(file, storage::OpenMode::kRead);
  if (!log) return io_exception(file, log.error());
  const auto size = (*log)->size();
  if (!size) return io_exception(file, size.error());
  if (*size > INT32_MAX) {
    return dump_error("org.apache.kafka.common.KafkaException",
                      fmt::format("The size of segment {} ({}) is larger than the maximum allowed segment size of {}",
                                  file, *size, INT32_MAX));
  }
  const int64_t end = std::min<int64_t>(*size, options.bytes_max);

  const unsigned count =
      end <= static_cast<int64_t>(kChunkBytes) ? 1 : std::min(server::available_cpus(fs), kWorkersMax);
  std::vector<std::unique_ptr<ChunkWorker>> workers;
  while (workers.size() < count) {
    if (!workers.empty()) decoder = make_record_decoder(options.decoder);
    workers.push_back(std::make_unique<ChunkWorker>(std::move(*decoder), options.batches));
  }
  OffsetRun offsets;
  const auto finish = [&](ChunkWorker& worker) {
    if (!worker.done.valid()) return true;
    worker.done.get();
    out(worker.text.text());
    offsets.join(worker.text.offsets());
    if (worker.text.wrong_checksum()) findings.mark_corrupt();
    return worker.result.has_value();
  };
  int64_t position = 0;
  std::expected<void, ToolError> result;
  size_t next = 0;
  for (bool whole = true; whole && result; ++next) {
    ChunkWorker& worker = *workers[next % count];
    if (!finish(worker)) return worker.result;
    result = worker.read(**log, file, position, end);
    whole = worker.used > 0;
    if (result && (whole || worker.corrupt)) {
      position += static_cast<int64_t>(worker.used);
      worker.done = std::async(count > 1 ? std::launch::async : std::launch::deferred, [&worker] { worker.render(); });
    }
  }
  for (size_t i = 0; i < count; ++i, ++next) {
    ChunkWorker& worker = *workers[next % count];
    if (!finish(worker)) return worker.result;
  }
  if (!result) return result;
  findings.gaps(storage::absolute_path(file), offsets.gaps());
  if (end > position && options.bytes_max == INT32_MAX) {
    findings.mark_corrupt();
    out(options.batches.json ? json_line("invalid_bytes", {{"position", position}, {"size", end - position}})
                             : fmt::format("Found {} invalid bytes at the end of {}\n", end - position,
                                           file.substr(file.rfind('/') + 1)));
  }
  return {};
}

}  // namespace kz::cmd
