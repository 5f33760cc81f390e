// A log in pieces of whole batches: the processors turn them into text side by side, and they are printed in order.
#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <thread>

#include "storage/kafka/dump/dump_file.h"
#include "storage/kafka/names.h"

namespace kz::storage {
namespace {

constexpr size_t kPieceBytes = size_t{1} << 20;
constexpr int64_t kHeaderUpToMagic = 17;
constexpr unsigned kLanesMax = 8;

// One processor's work.
struct Lane {
  explicit Lane(std::unique_ptr<RecordDecoder> d, const BatchTextOptions& options)
      : decoder(std::move(d)), text(options, decoder.get()) {}

  // Takes the whole batches that lie at `position`, as many as fit, or one that is larger. used is 0 at the end of what
  // is whole; damaged says what the original throws behind them.
  std::expected<void, Thrown> read(File& file, const std::string& name, int64_t position, int64_t end) {
    at = position;
    used = 0;
    damaged.reset();
    size_t want = kPieceBytes;
    for (;;) {
      want = std::min(want, static_cast<size_t>(end - position));
      if (bytes.size() < want) bytes.resize(want);
      const auto size = file.pread(MutableBytes(bytes).first(want), position);
      if (!size) return cannot_read(name, size.error());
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
    if (result && damaged) result = std::unexpected(*damaged);
  }

  std::unique_ptr<RecordDecoder> decoder;
  BatchText text;
  std::vector<std::byte> bytes;
  int64_t at = 0;
  size_t used = 0;
  std::optional<Thrown> damaged;
  std::expected<void, Thrown> result;
  std::future<void> done;  // the last member: its end is waited for before the others go

 private:
  // Counts whole batches into `used`. Returns the size of the first one when it needs more bytes than these; 0: no.
  int64_t scan(Bytes piece, const std::string& name, int64_t left) {
    for (;;) {
      const Bytes rest = piece.subspan(used);
      const int64_t behind = left - static_cast<int64_t>(used);
      if (behind <= kHeaderUpToMagic) return 0;
      if (rest.size() < kafka::kLogOverhead) return 0;
      const auto size = kafka::batch_size_at(rest);
      if (!size) {
        const auto claimed = kafka::detail::load_be<int32_t>(rest.data() + 8);
        damaged = Thrown{
            "org.apache.kafka.common.errors.CorruptRecordException",
            fmt::format("Found record size {} smaller than minimum record overhead (14) in file {}.", claimed, name),
            {},
            fmt::format("the batches before position {} are whole; zeroes behind them are room that a "
                        "running broker has taken (preallocate)",
                        at + static_cast<int64_t>(used))};
        return 0;
      }
      if (*size > behind) return 0;
      if (*size > static_cast<int64_t>(rest.size())) return used == 0 ? *size : 0;
      used += static_cast<size_t>(*size);
    }
  }
};

// Of the names of snapshots in KRaft: 20 digits, '-', 10 digits.
std::expected<std::string, Thrown> snapshot_title(const std::string& file) {
  const std::string name = file.substr(file.rfind('/') + 1);
  if (name == "bootstrap.checkpoint") return "KRaft bootstrap snapshot\n";
  const size_t dash = name.find('-');
  const auto offset = offset_of_file(name.substr(0, dash));
  const auto epoch = dash == std::string::npos ? std::nullopt : offset_of_file(name.substr(dash + 1));
  if (!offset || !epoch) {
    return thrown("java.lang.NumberFormatException", "For input string: \"" + name.substr(0, 20) + "\"",
                  "snapshots are named OFFSET-EPOCH.checkpoint");
  }
  return fmt::format("Snapshot end offset: {}, epoch: {}\n", *offset, *epoch);
}

}  // namespace

std::expected<void, Thrown> dump_log(FileSystem& fs, const std::string& file, const DumpOptions& options,
                                     const TextSink& out, DumpFindings& findings) {
  auto decoder = make_record_decoder(options.decoder);
  if (!decoder) return std::unexpected(decoder.error());
  if (file.ends_with(kLogSuffix)) {
    const auto base = base_offset_of(file);
    if (!base) return std::unexpected(base.error());
    if (!options.batches.json) out(fmt::format("Log starting offset: {}\n", *base));
  } else {
    const auto title = snapshot_title(file);
    if (!title) return std::unexpected(title.error());
    if (!options.batches.json) out(*title);
  }
  const auto log = fs.open(file, OpenMode::kRead);
  if (!log) return cannot_read(file, log.error());
  const auto size = (*log)->size();
  if (!size) return cannot_read(file, size.error());
  if (*size > INT32_MAX) {
    return thrown("org.apache.kafka.common.KafkaException",
                  fmt::format("The size of segment {} ({}) is larger than the maximum allowed segment size of {}", file,
                              *size, INT32_MAX));
  }
  const int64_t end = std::min<int64_t>(*size, options.bytes_max);

  const unsigned count =
      end <= static_cast<int64_t>(kPieceBytes) ? 1 : std::clamp(std::thread::hardware_concurrency(), 1u, kLanesMax);
  std::vector<std::unique_ptr<Lane>> lanes;
  while (lanes.size() < count) {
    if (!lanes.empty()) decoder = make_record_decoder(options.decoder);
    lanes.push_back(std::make_unique<Lane>(std::move(*decoder), options.batches));
  }
  OffsetRun offsets;
  const auto finish = [&](Lane& lane) {
    if (!lane.done.valid()) return true;
    lane.done.get();
    out(lane.text.text());
    offsets.join(lane.text.offsets());
    if (lane.text.wrong_checksum()) findings.damage_shown();
    return lane.result.has_value();
  };
  int64_t position = 0;
  std::expected<void, Thrown> result;
  size_t next = 0;
  for (bool whole = true; whole && result; ++next) {
    Lane& lane = *lanes[next % count];
    if (!finish(lane)) return lane.result;
    result = lane.read(**log, file, position, end);
    whole = lane.used > 0;
    if (result && (whole || lane.damaged)) {
      position += static_cast<int64_t>(lane.used);
      lane.done = std::async(count > 1 ? std::launch::async : std::launch::deferred, [&lane] { lane.render(); });
    }
  }
  for (size_t i = 0; i < count; ++i, ++next) {
    Lane& lane = *lanes[next % count];
    if (!finish(lane)) return lane.result;
  }
  if (!result) return result;
  findings.gaps(absolute_path(file), offsets.gaps());
  if (end > position && options.bytes_max == INT32_MAX) {
    findings.damage_shown();
    out(options.batches.json ? json_line("invalid_bytes", {{"position", position}, {"size", end - position}})
                             : fmt::format("Found {} invalid bytes at the end of {}\n", end - position,
                                           file.substr(file.rfind('/') + 1)));
  }
  return {};
}

}  // namespace kz::storage
