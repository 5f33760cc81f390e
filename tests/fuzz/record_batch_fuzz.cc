// Fuzzes record batch handling: validation, decompression, record and header iteration, legacy message sets,
// down-conversion and compaction. The CRCs are corrected first so that the later checks are reached. The first byte
// selects the validation rules.
#include <cstdint>
#include <cstdlib>

#include "core/bytes/checksum.h"
#include "core/kafka/record/control.h"
#include "core/kafka/record/legacy.h"
#include "core/kafka/record/validate.h"
#include "core/log_state/batch_cleaner.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

namespace {

using namespace kz;
using namespace kz::kafka;

constexpr size_t kLimit = size_t{1} << 22;

void correct_crcs(MutableBytes bytes) {
  BatchIterator batches(bytes);
  while (const auto next = batches.next()) {
    const MutableBytes batch = bytes.subspan(next->data() - bytes.data(), next->size());
    if (magic_at(batch) == 2) {
      MutableBatch(batch).update_crc();
    } else {
      kafka::detail::store_be<uint32_t>(batch.data() + kLogOverhead, crc32(batch.subspan(kMagicPosition)));
    }
  }
}

void read_records(const Slice& batch, Decompressor& decompressor) {
  const BatchView view(batch.bytes());
  const auto body = uncompressed_body(batch, decompressor, kLimit);
  if (!body) return;
  RecordIterator records(view, body->bytes());
  RecordView record;
  while (records.next(record)) {
    HeaderIterator headers(record);
    HeaderView header;
    int32_t count = 0;
    while (headers.next(header)) ++count;
    if (count != record.header_count) std::abort();
    (void)parse_end_txn_marker(record);
  }
}

// The log cleaner must write only complete batches with valid CRCs.
void clean(const Slice& bytes, bool expired) {
  log_state::OffsetMap map(1 << 16, 0.9, {1, 2});
  const int64_t now_ms = expired ? INT64_MAX : 0;
  log_state::BatchCleaner cleaner({&map, INT64_MAX, now_ms, 0, kLimit}, {});
  Buffer out;
  BatchIterator batches(bytes);
  while (const auto batch = batches.next())
    if (magic_at(*batch) < 0 || magic_at(*batch) > 2 || !cleaner.clean(*batch, out)) return;
  BatchIterator cleaned(out.bytes());
  while (const auto batch = cleaned.next())
    if (magic_at(*batch) == 2 && !BatchView(*batch).crc_ok()) std::abort();
  if (cleaned.remaining() != 0) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 1) return 0;
  const uint8_t choice = data[0];
  Slice bytes = Slice::copy_of(std::as_bytes(std::span(data + 1, size - 1)));
  correct_crcs(bytes.mutable_bytes());
  Decompressor decompressor;
  BatchIterator batches(bytes);
  while (const auto one = batches.next()) {
    if (magic_at(*one) == 2) {
      read_records(Slice::copy_of(*one), decompressor);
      (void)log_state::producer_batch_info(*one);
    } else if (magic_at(*one) >= 0) {
      (void)for_each_legacy_record(*one, decompressor, kLimit, [](const LegacyRecord&) { return true; });
    }
  }
  clean(bytes, (choice & 1) != 0);
  (void)down_convert(bytes, static_cast<int8_t>(choice & 1), 0, decompressor, kLimit);

  ValidationRules rules;
  rules.topic_partition = "t-0";
  rules.client = (choice & 2) == 0;
  rules.compacted = (choice & 4) != 0;
  rules.append_time = (choice & 8) != 0;
  rules.produce_version = (choice & 16) != 0 ? 2 : 9;
  if ((choice & 32) != 0) rules.target_codec = Codec::kLz4;
  if ((choice & 64) != 0) rules.timestamp_before_max_ms = rules.timestamp_after_max_ms = 1000;
  BatchValidator validator;
  const auto valid = validator.validate(bytes, rules);
  if (!valid) return 0;
  // An accepted batch must be complete and readable, because it goes to disk and to consumers.
  const BatchView view(valid->batch.bytes());
  if (!view.whole() || !view.crc_ok() || valid->batch.size() != static_cast<size_t>(view.size())) std::abort();
  if (rules.client && valid->count != view.count()) std::abort();
  const auto body = uncompressed_body(valid->batch, decompressor, kLimit);
  if (body) {
    RecordIterator records(view, body->bytes());
    RecordView record;
    int32_t count = 0;
    while (records.next(record)) ++count;
    if (!records.status() || count != view.count()) std::abort();
  } else if (body.error().code != Errc::kTooLarge && view.count() > 0) {
    std::abort();
  }
  return 0;
}
