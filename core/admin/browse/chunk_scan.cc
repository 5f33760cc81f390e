#include "core/admin/browse/chunk_scan.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/text/byte_size.h"

namespace kz::admin {
namespace {

// A slice ends after either amount. The clock is read once per kClockCheckBytes, and more often with a costly filter.
constexpr Duration kSliceTime = ms(10);
constexpr int64_t kSliceBytes = int64_t{4} << 20;
constexpr int64_t kClockCheckBytes = int64_t{16} << 10;
// For less, and for a plain search in uncompressed records, the change of threads costs more than the work.
constexpr size_t kWorkerBytesMin = size_t{32} << 10;

int64_t consumed_bytes(const client::ConsumedRecord& record) {
  constexpr size_t kFraming = 7;  // the smallest record of magic 2
  return static_cast<int64_t>(kFraming + record.key.size() + record.value.size() +
                              (record.view != nullptr ? record.view->headers.size() : 0));
}

// An empty header takes two bytes in the log, but far more in a Record.
size_t copied_bytes(const client::ConsumedRecord& record) {
  const size_t headers = record.view != nullptr ? static_cast<size_t>(record.view->header_count) : 0;
  return static_cast<size_t>(consumed_bytes(record)) + headers * sizeof(RecordHeader);
}

bool needs_worker(const RecordSelection& selection, const client::FetchedChunk& chunk) {
  if (!selection.run_slice || selection.workers == 0) return static_cast<bool>(selection.run_slice);
  const auto batch = kafka::BatchIterator(chunk.records.bytes()).next();
  const bool compressed =
      batch && kafka::magic_at(*batch) >= 2 && kafka::BatchView(*batch).codec() != kafka::Codec::kNone;
  return chunk.records.size() >= kWorkerBytesMin && (compressed || selection.filter.cost_per_byte() > 1);
}

}  // namespace

ChunkScan::ChunkScan(std::shared_ptr<const RecordSelection> selection, PartitionScan& scanned,
                     client::FetchedChunk chunk, std::unique_ptr<client::RecordReader> reused)
    : copy(needs_worker(*selection, chunk) ? std::optional(scanned) : std::nullopt),
      partition(copy ? *copy : scanned),
      reader(reused ? std::move(reused) : std::make_unique<client::RecordReader>(true, kUncompressedBatchBytesMax)),
      selection_(std::move(selection)),
      chunk_(std::move(chunk)),
      next_(chunk_.from) {}

void ChunkScan::note_oversized(Offset offset, const std::string& what) {
  if (oversized.size() >= kLeftOutNamedMax) return;
  const TopicPartition& tp = partition.partition();
  oversized.insert(
      fmt::format("{}: {} is too large for this query; `kz console-consumer --topic {} --partition {} --offset {} "
                  "--max-messages 1` reads it",
                  tp.text(), what, tp.topic, tp.partition, offset));
}

std::optional<bool> ChunkScan::matches(const client::ConsumedRecord& record) {
  if (copied_bytes(record) <= selection_->record_bytes_max) {
    if (!selection_->filter.accepts(record)) return false;
    return selection_->predicate ? selection_->predicate(Record::copy_of(partition.partition(), record)) : true;
  }
  if (selection_->skip_oversized) {
    note_oversized(record.offset, fmt::format("the record at offset {} ({})", record.offset,
                                              format_byte_size(consumed_bytes(record))));
    return false;
  }
  result = std::unexpected(AdminError::illegal_state(
      fmt::format("the record at offset {} of {} takes {} bytes, but the limit for this query is {}; start after it, "
                  "or read it with `kz consume`",
                  record.offset, partition.partition().text(), copied_bytes(record), selection_->record_bytes_max)));
  return std::nullopt;
}

std::optional<ChunkScan::WholeBatch> ChunkScan::whole_batch(const client::ConsumedRecord& first) const {
  const RecordSelection& selection = *selection_;
  if (first.rest_of_batch == nullptr || selection.filter.has_conditions() || selection.predicate ||
      selection.record_bytes_max != SIZE_MAX || !partition.fits_batch(first.batch_body->size())) {
    return std::nullopt;
  }
  WholeBatch batch{*first.rest_of_batch, *first.view};
  while (partition.wants(batch.last.offset) && selection.filter.times().contains(batch.last.timestamp)) {
    if (!batch.end.next(batch.last)) return batch.end.status() ? std::optional(batch) : std::nullopt;
    ++batch.records;
  }
  return std::nullopt;
}

void ChunkScan::run_slice(const Executor& clock) {
  const int64_t check_bytes =
      selection_->predicate ? 1 : kClockCheckBytes / static_cast<int64_t>(selection_->filter.cost_per_byte()) + 1;
  const TimePoint started = clock.clock();
  std::optional<TimePoint> deadline;
  int64_t slice_bytes = 0, next_check_bytes = check_bytes;
  bool interrupted = false;
  const auto on_record = [&](const client::ConsumedRecord& record) {
    // Each slice decompresses its first batch again, which must not take most of the time.
    if (!deadline) deadline = clock.clock() + std::max<Duration>(kSliceTime, clock.clock() - started);
    if (!partition.wants(record.offset)) return false;
    const std::optional<bool> matched = matches(record);
    interrupted = !matched;
    if (interrupted) return false;
    const std::optional<WholeBatch> batch = whole_batch(record);
    const int64_t bytes = batch ? std::ssize(*record.batch_body) : consumed_bytes(record);
    slice_bytes += bytes;
    records_scanned += batch ? batch->records : 1;
    bytes_scanned += bytes;
    next_ = (batch ? batch->last.offset : record.offset) + 1;
    if (!(batch ? partition.add_batch(record, batch->last) : partition.add(record, *matched))) return false;
    if (batch) *record.rest_of_batch = batch->end;
    if (slice_bytes < next_check_bytes) return true;
    next_check_bytes = slice_bytes + check_bytes;
    interrupted = slice_bytes >= kSliceBytes || clock.clock() >= *deadline;
    return !interrupted;
  };
  if (selection_->skip_oversized) {
    reader->on_oversized_batch = [&](Offset first, Offset last) {
      note_oversized(first, fmt::format("the compressed batch at offsets {} to {}", first, last));
      interrupted = last >= next_ && partition.wants(last);  // the batch has taken more than a slice's time
      if (interrupted) next_ = last + 1;
      return !interrupted && partition.wants(last);
    };
  }
  client::FetchedChunk rest = chunk_;
  rest.from = next_;
  const auto intact = reader->read(rest, on_record);
  reader->on_oversized_batch = nullptr;
  if (!intact) result = std::unexpected(AdminError::of(kafka::ErrorCode::kCorruptMessage, intact.error().text()));
  if (result || interrupted) return;
  partition.finish_fetch(chunk_);
  result.emplace();
}

}  // namespace kz::admin
