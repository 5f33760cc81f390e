// The lines that kafka-dump-log prints of a log's batches and their records. Source: DumpLogSegments.dumpLog,
// printBatchLevel @ 3.4.0.
// Budget: 500 MB/s of a compressed log, unpacked, on one core: 60 ns for a record's line.
#pragma once
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/kafka/record/batch.h"
#include "core/kafka/record/compress.h"
#include "core/kafka/record/legacy.h"
#include "storage/kafka/dump/record_decoder.h"
#include "storage/kafka/dump/text_buffer.h"

namespace kz::storage {

struct BatchTextOptions {
  bool records = false;      // --deep-iteration
  bool contents = false;     // --print-data-log
  bool record_lines = true;  // not --skip-record-metadata
  bool json = false;         // an object in each line instead
};

// The offsets of records in order, and where one does not follow the one before it.
class OffsetRun {
 public:
  void add(Offset offset) {
    if (first_ < 0) {
      first_ = offset;
    } else if (last_ == INT64_MAX || offset != last_ + 1) {
      gaps_.emplace_back(last_, offset);
    }
    last_ = offset;
  }
  // The run that comes behind this one.
  void join(const OffsetRun& next) {
    if (next.first_ < 0) return;
    add(next.first_);
    gaps_.insert(gaps_.end(), next.gaps_.begin(), next.gaps_.end());
    last_ = next.last_;
  }
  const std::vector<std::pair<Offset, Offset>>& gaps() const { return gaps_; }

 private:
  Offset first_ = -1;
  Offset last_ = -1;
  std::vector<std::pair<Offset, Offset>> gaps_;
};

// Not thread-safe; its buffers are reused.
class BatchText {
 public:
  // decoder: for `contents`; borrowed.
  BatchText(BatchTextOptions options, RecordDecoder* decoder) : options_(options), decoder_(decoder) {}

  // One whole batch (26 bytes at least) that lies at this position of its file. After an error the text ends where the
  // original's output does.
  std::expected<void, Thrown> add(Bytes batch, int64_t position);
  std::string_view text() const { return out_.text(); }
  bool wrong_checksum() const { return wrong_checksum_; }  // of any batch that was added as JSON
  const OffsetRun& offsets() const { return offsets_; }
  void clear() {
    out_.clear();
    offsets_ = {};
  }

 private:
  std::expected<void, Thrown> add_legacy(Bytes batch, int64_t position);
  std::expected<void, Thrown> add_records(const kafka::BatchView& batch);
  std::expected<Bytes, Thrown> body(const kafka::BatchView& batch);
  std::expected<void, Thrown> add_control(const kafka::RecordView& record);
  std::expected<void, Thrown> add_contents(const RecordParts& parts);
  // batch_json.cc
  void add_json(const kafka::BatchView& batch, int64_t position);
  void add_json(const kafka::LegacyRecord& wrapper, Bytes batch, int64_t position);
  std::expected<void, Thrown> add_json(const kafka::RecordView& record, bool control);
  std::expected<void, Thrown> add_json_record(const RecordParts& parts, int64_t timestamp, std::string_view more);

  BatchTextOptions options_;
  RecordDecoder* decoder_;
  TextBuffer out_;
  OffsetRun offsets_;
  kafka::Decompressor decompressor_;
  std::vector<std::byte> unpacked_;
  std::string json_;
  bool wrong_checksum_ = false;
};

}  // namespace kz::storage
