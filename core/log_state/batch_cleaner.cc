#include "core/log_state/batch_cleaner.h"

#include <algorithm>

#include "core/base/saturating_add.h"
#include "core/kafka/record/legacy.h"
#include "core/kafka/record/varint.h"

namespace kz::log_state {

using kafka::BatchView;
using kafka::Codec;
using kafka::RecordView;

namespace {
constexpr size_t kFirstBody = 64 * 1024;
}  // namespace

Result<Bytes> BodyReader::read(const BatchView& batch) {
  if (batch.codec() == Codec::kNone || batch.count() == 0) return batch.body();
  KZ_RETURN_IF_ERROR(decompressor_.open(batch.codec(), batch.body()));
  for (size_t size = 0;;) {
    if (size == buffer_.size()) {
      if (size >= bytes_max_) return fail(Errc::kTooLarge, "decompressed records", batch.base_offset());
      buffer_.resize(std::clamp<size_t>(size * 2, std::min(kFirstBody, bytes_max_), bytes_max_));
    }
    KZ_TRY(const size_t got, decompressor_.read(MutableBytes(buffer_).subspan(size)));
    size += got;
    if (size < buffer_.size()) return Bytes(buffer_).first(size);
  }
}

bool KeyScan::put_keys() {
  for (const Key& key : keys_) {
    if (!map_.put(key.hash, key.offset)) return false;
    reached(saturating_add(key.offset, 1));
  }
  return true;
}

Result<bool> KeyScan::add(Bytes bytes) {
  keys_.clear();
  const auto add_key = [this](bool has_key, Bytes key, Offset offset) {
    if (has_key && offset >= from_) keys_.push_back({map_.hash(key), offset});
    return true;
  };
  Offset last = kafka::detail::load_be<int64_t>(bytes.data());  // the last offset, for magic 0 and 1
  if (kafka::magic_at(bytes) < 2) {
    const auto each = [&](const kafka::LegacyRecord& r) { return add_key(r.has_key, r.key, r.offset); };
    KZ_RETURN_IF_ERROR(kafka::for_each_legacy_record(bytes, bodies_.decompressor(), bodies_.bytes_max(), each));
  } else {
    const BatchView batch(bytes);
    last = batch.last_offset();
    if (batch.control()) {
      transactions_.on_marker(batch);
    } else if (!transactions_.on_data(batch)) {
      KZ_TRY(const Bytes body, bodies_.read(batch));
      kafka::RecordIterator records(batch, body);
      RecordView record;
      while (records.next(record)) add_key(record.has_key, record.key, record.offset);
      KZ_RETURN_IF_ERROR(records.status());
    }
  }
  if (!put_keys()) return false;
  reached(saturating_add(last, 1));
  return true;
}

// Without its last batch, a producer's next batch would appear out of order. If the producer has written only markers,
// the marker is retained, because its epoch fences older instances.
bool BatchCleaner::last_of_producer(const BatchView& batch) const {
  if (!batch.has_producer_id()) return false;
  const auto it = producers_.find(batch.producer_id());
  if (it == producers_.end()) return false;
  if (it->second.data_offset >= 0) return batch.last_offset() == it->second.data_offset;
  return batch.control() && batch.producer_epoch() == it->second.epoch;
}

bool BatchCleaner::keeps(const BatchView& batch, const Record& record) const {
  if (batch.control() || record.offset >= rules_.mapped_end) return true;
  if (!record.has_key) return false;
  if (record.hash ? record.offset < rules_.map->find(*record.hash) : rules_.map->superseded(record.offset))
    return false;
  return record.has_value || !batch.has_delete_horizon() || rules_.now_ms < batch.base_timestamp();
}

struct BatchCleaner::Kept {
  int32_t count = 0;
  int64_t max_timestamp = kafka::kNoTimestamp;
  std::optional<int64_t> new_horizon;
};

Status BatchCleaner::clean(Bytes batch, Buffer& out) {
  if (kafka::magic_at(batch) < 2) return clean_legacy(batch, out);
  const BatchView view(batch);
  return clean_current(view, batch.first(static_cast<size_t>(view.size())), out);
}

// `original` is written if the batch needs no change.
Status BatchCleaner::clean_current(const BatchView& batch, Bytes original, Buffer& out) {
  const bool control = batch.control();
  const bool discardable = control ? transactions_.on_marker(batch) : transactions_.on_data(batch);
  records_read_ += batch.count();
  Kept kept;
  runs_.clear();
  // A marker whose data is gone expires like a tombstone, because lagging consumers may still need it.
  const bool expired = batch.has_delete_horizon() && batch.base_timestamp() <= rules_.now_ms;
  if (!discardable || (control && !expired)) {
    KZ_TRY(const Bytes body, bodies_.read(batch));
    kafka::RecordIterator records(batch, body);
    RecordView view;
    batch_.clear();
    const Offset base = batch.base_offset();
    for (const std::byte* begin = records.position(); records.next(view); begin = records.position()) {
      // A record whose offset is below its batch's base offset may not be the one that KeyScan saw at that offset.
      const bool known = base >= rules_.map->superseded_from() && view.offset >= base;
      batch_.push_back(
          {.bytes = Bytes(begin, records.position()),
           .offset = view.offset,
           .timestamp = view.timestamp,
           .hash = view.has_key && !control && !known ? std::optional(rules_.map->hash(view.key)) : std::nullopt,
           .has_key = view.has_key,
           .has_value = view.has_value});
    }
    KZ_RETURN_IF_ERROR(records.status());
    bool tombstones = control && discardable;
    for (const Record& record : batch_) {
      if (!keeps(batch, record)) continue;
      ++kept.count;
      kept.max_timestamp = std::max(kept.max_timestamp, record.timestamp);
      tombstones = tombstones || !record.has_value;
      if (!runs_.empty() && runs_.back().data() + runs_.back().size() == record.bytes.data())
        runs_.back() = {runs_.back().data(), runs_.back().size() + record.bytes.size()};
      else
        runs_.push_back(record.bytes);
    }
    if (tombstones && !batch.has_delete_horizon())
      kept.new_horizon = saturating_add(rules_.now_ms, rules_.delete_retention_ms);
  }
  records_kept_ += kept.count;
  if (kept.count > 0 && kept.count == batch.count() && !kept.new_horizon) {
    out.raw(original);
    return {};
  }
  // If no batch follows, a follower learns the log end offset only from this one (KAFKA-17076).
  const bool ends_log = batch.last_offset() == rules_.high_watermark - 1;
  if (kept.count == 0 && !ends_log && !last_of_producer(batch)) return {};
  return rewrite(batch, kept, out);
}

// Records are copied unchanged, because their offsets and timestamps are relative to header fields that stay the same.
// The exception is a new delete horizon: it replaces the base timestamp, so the deltas are recomputed.
Status BatchCleaner::rewrite(const BatchView& batch, const Kept& kept, Buffer& out) {
  const size_t at = out.size();
  out.raw(batch.bytes().first(kafka::kBatchHeaderSize));
  const bool compressed = kept.count > 0 && batch.codec() != Codec::kNone;
  records_.clear();
  Buffer& to = compressed ? records_ : out;
  for (const Bytes run : runs_) {
    if (!kept.new_horizon) {
      to.raw(run);
      continue;
    }
    const uint64_t shift = static_cast<uint64_t>(batch.base_timestamp()) - static_cast<uint64_t>(*kept.new_horizon);
    const std::byte* const end = run.data() + run.size();
    for (const std::byte* p = run.data(); p != end;) {
      int32_t size = 0;
      int64_t delta = 0;
      const bool whole = kafka::detail::read_varint(p, end, size);
      KZ_ASSERT(whole && size > 0 && size <= end - p);  // already validated by RecordIterator
      const std::byte* const next = p + size;
      const std::byte attributes = *p++;
      kafka::detail::read_varlong(p, next, delta);
      delta = static_cast<int64_t>(static_cast<uint64_t>(delta) + shift);
      const Bytes rest(p, next);
      to.varint(static_cast<int32_t>(1 + varint_size(delta) + rest.size()));
      to.i8(static_cast<int8_t>(attributes));
      to.varlong(delta);
      to.raw(rest);
      p = next;
    }
  }
  if (compressed) KZ_RETURN_IF_ERROR(kafka::compress(batch.codec(), records_.bytes(), out));

  kafka::MutableBatch written(std::as_writable_bytes(std::span(out.text())).subspan(at));
  written.set_length(static_cast<int32_t>(out.size() - at - kafka::kLogOverhead));
  const int append_time = batch.log_append_time() ? kafka::kAppendTimeFlag : 0;
  if (kept.count == 0) {  // like DefaultRecordBatch.writeEmptyHeader
    const int flags = batch.attributes() & (kafka::kTransactionalFlag | kafka::kControlFlag);
    written.set_attributes(static_cast<int16_t>(flags | append_time));
    written.set_timestamps(kafka::kNoTimestamp, batch.max_timestamp());
  } else {
    if (kept.new_horizon) written.set_attributes(static_cast<int16_t>(batch.attributes() | kafka::kDeleteHorizonFlag));
    written.set_timestamps(kept.new_horizon.value_or(batch.base_timestamp()),
                           append_time != 0 ? batch.max_timestamp() : kept.max_timestamp);
  }
  written.set_count(kept.count);
  written.update_crc();
  return {};
}

// Messages are never merged, because a follower's log may end between any two of them.
Status BatchCleaner::clean_legacy(Bytes message, Buffer& out) {
  KZ_TRY(const auto outer, kafka::parse_legacy(message));
  std::optional<kafka::BatchBuilder> converted;
  Offset last = -1;
  Status in_order;
  const auto each = [&](const kafka::LegacyRecord& r) {
    if (!converted) {
      converted.emplace(kafka::BatchOptions{.codec = outer.codec, .base_offset = r.offset});
      if (r.append_time) converted->options().log_append_time_ms = r.timestamp;
    }
    // The CRC does not cover the offset, so it can have any value.
    const Offset base = converted->options().base_offset;
    if (r.offset <= last || r.offset - base > INT32_MAX) {
      in_order = fail(Errc::kMalformed, "offsets of messages", r.offset);
      return false;
    }
    last = r.offset;
    const auto field = [](bool present, Bytes bytes) { return present ? std::optional(bytes) : std::nullopt; };
    converted->append_at(static_cast<int32_t>(r.offset - base), r.timestamp, field(r.has_key, r.key),
                         field(r.has_value, r.value));
    return true;
  };
  KZ_RETURN_IF_ERROR(kafka::for_each_legacy_record(message, bodies_.decompressor(), bodies_.bytes_max(), each));
  KZ_RETURN_IF_ERROR(in_order);
  if (!converted) return {};
  KZ_TRY(const auto batch, converted->build());
  return clean_current(BatchView(batch.bytes()), message, out);
}

}  // namespace kz::log_state
