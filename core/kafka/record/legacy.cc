#include "core/kafka/record/legacy.h"

#include <algorithm>
#include <vector>

#include "core/bytes/checksum.h"
#include "core/bytes/reader.h"
#include "core/bytes/writer.h"

namespace kz::kafka {

namespace {

constexpr size_t kCrcPosition = 12;
constexpr uint8_t kAppendTimeBit = 0x08;

std::optional<Bytes> optional_of(bool present, Bytes bytes) {
  return present ? std::optional<Bytes>(bytes) : std::nullopt;
}

void write_message(Buffer& out, int8_t magic, uint8_t attributes, Offset offset, int64_t timestamp,
                   std::optional<Bytes> key, std::optional<Bytes> value) {
  const size_t at = out.size();
  out.i64(offset);
  out.i32(0);
  out.u32(0);
  out.i8(magic);
  out.u8(attributes);
  if (magic >= 1) out.i64(timestamp);
  for (const auto& field : {key, value}) {
    out.i32(field ? static_cast<int32_t>(field->size()) : -1);
    if (field) out.raw(*field);
  }
  out.patch_i32(at + 8, static_cast<int32_t>(out.size() - at - kLogOverhead));
  out.patch_i32(at + kCrcPosition, static_cast<int32_t>(crc32(out.bytes().subspan(at + kMagicPosition))));
}

}  // namespace

Result<LegacyRecord> parse_legacy(Bytes message) {
  Reader r(message);
  LegacyRecord out;
  out.message = message;
  out.offset = r.i64();
  const int32_t size = r.i32();
  r.skip(4);
  out.magic = r.i8();
  if (!r.ok() || out.magic < 0 || out.magic > 1) return fail(Errc::kMalformed, "legacy message magic", out.magic);
  if (size != static_cast<int64_t>(message.size() - kLogOverhead)) return fail(Errc::kMalformed, "legacy message size");
  const uint8_t attributes = r.u8();
  out.codec = static_cast<Codec>(attributes & 0x07);
  if (out.magic == 1) {
    out.timestamp = r.i64();
    out.append_time = (attributes & kAppendTimeBit) != 0;
  }
  const auto field = [&r](bool& present) -> Bytes {
    const int32_t n = r.i32();
    present = n >= 0;
    return present ? r.raw(static_cast<size_t>(n)) : Bytes{};
  };
  out.key = field(out.has_key);
  out.value = field(out.has_value);
  if (!r.ok() || !r.at_end()) return fail(Errc::kMalformed, "legacy message lengths");
  return out;
}

bool legacy_crc_ok(Bytes message) {
  return message.size() >= kLegacyMinimumSize &&
         detail::load_be<uint32_t>(message.data() + kCrcPosition) == crc32(message.subspan(kMagicPosition));
}

Status for_each_legacy_record(Bytes message, Decompressor& decompressor, size_t limit,
                              const std::function<bool(const LegacyRecord&)>& each, bool check_crcs) {
  KZ_TRY(LegacyRecord wrapper, parse_legacy(message));
  if (wrapper.codec == Codec::kNone) {
    each(wrapper);
    return {};
  }
  if (!wrapper.has_value) return fail(Errc::kMalformed, "compressed message without value");
  KZ_TRY(const Slice inner, decompressor.all(wrapper.codec, wrapper.value, limit, wrapper.magic));
  std::vector<LegacyRecord> records;
  Bytes rest = inner.bytes();
  while (!rest.empty()) {
    const auto size = batch_size_at(rest);
    if (!size || *size > static_cast<int64_t>(rest.size())) return fail(Errc::kMalformed, "inner message size");
    const Bytes one = rest.first(static_cast<size_t>(*size));
    if (check_crcs && !legacy_crc_ok(one)) return fail(Errc::kChecksum, "inner message");
    KZ_TRY(LegacyRecord record, parse_legacy(one));
    if (record.codec != Codec::kNone || record.magic != wrapper.magic)
      return fail(Errc::kMalformed, "inner message is compressed or of another magic");
    records.push_back(record);
    rest = rest.subspan(one.size());
  }
  if (records.empty()) return fail(Errc::kMalformed, "compressed message without records");
  // A producer may leave the wrapper's offset at 0. As in Java, the inner offsets are then used unchanged.
  // It can also send any other offsets, so the arithmetic wraps around.
  const auto distance =
      static_cast<Offset>(static_cast<uint64_t>(wrapper.offset) - static_cast<uint64_t>(records.back().offset));
  const Offset shift = wrapper.magic == 1 ? std::max<Offset>(distance, 0) : 0;
  for (auto& record : records) {
    record.offset = detail::wrapping_add(record.offset, shift);
    record.append_time = wrapper.append_time;
    if (wrapper.append_time) record.timestamp = wrapper.timestamp;
    if (!each(record)) break;
  }
  return {};
}

void write_legacy(Buffer& out, int8_t magic, Offset offset, int64_t timestamp, bool append_time,
                  std::optional<Bytes> key, std::optional<Bytes> value) {
  write_message(out, magic, magic >= 1 && append_time ? kAppendTimeBit : uint8_t{0}, offset, timestamp, key, value);
}

namespace {

// Appends converted messages to `out`, in a compressed wrapper if their batch was compressed.
Status append_messages(const Buffer& messages, int8_t magic, Codec codec, uint8_t attributes, Offset last_offset,
                       int64_t max_timestamp, Decompressor& decompressor, Buffer& out) {
  if (codec == Codec::kNone || messages.empty()) {
    KZ_RETURN_IF_ERROR(decompressor.spend(messages.size()));
    out.raw(messages.bytes());
    return {};
  }
  KZ_RETURN_IF_ERROR(decompressor.spend(kRewriteCost * messages.size()));
  Buffer packed;
  KZ_RETURN_IF_ERROR(compress(codec, messages.bytes(), packed));
  write_message(out, magic, static_cast<uint8_t>(static_cast<int>(codec) | attributes), last_offset, max_timestamp,
                std::nullopt, packed.bytes());
  return {};
}

Status convert_v2(const BatchView& view, int8_t magic, Offset from, Decompressor& decompressor, size_t limit,
                  Buffer& out, int64_t& count) {
  // The messages get new checksums, so the consumer could not detect corruption.
  if (!view.crc_ok()) return fail(Errc::kChecksum, "stored batch");
  if (view.control()) return {};
  const Codec codec = view.codec();
  if (codec == Codec::kZstd) return fail(Errc::kUnsupportedVersion, "zstd for an old client");
  Slice unpacked;
  if (codec != Codec::kNone) {
    KZ_TRY(unpacked, decompressor.all(codec, view.body(), limit));
  }
  RecordIterator records(view, codec == Codec::kNone ? view.body() : unpacked.bytes());
  Buffer messages;
  Offset base = 0, last = 0;
  int64_t max_timestamp = kNoTimestamp;
  for (RecordView r; records.next(r);) {
    if (r.offset < from) continue;
    if (messages.empty() && codec != Codec::kNone && magic == 1) base = r.offset;  // inner offsets are relative
    write_legacy(messages, magic, r.offset - base, r.timestamp, view.log_append_time(), optional_of(r.has_key, r.key),
                 optional_of(r.has_value, r.value));
    // Conversion can expand the data: a 7-byte record becomes a 34-byte message.
    if (messages.size() > limit) return fail(Errc::kTooLarge, "converted records", static_cast<int64_t>(limit));
    ++count;
    last = r.offset;
    max_timestamp = std::max(max_timestamp, r.timestamp);
  }
  KZ_RETURN_IF_ERROR(records.status());
  const uint8_t attributes = magic >= 1 && view.log_append_time() ? kAppendTimeBit : uint8_t{0};
  return append_messages(messages, magic, codec, attributes, last, max_timestamp, decompressor, out);
}

// Converts a magic 1 message to magic 0.
Status convert_v1(Bytes message, Offset from, Decompressor& decompressor, size_t limit, Buffer& out) {
  KZ_TRY(const LegacyRecord wrapper, parse_legacy(message));
  Buffer messages;
  KZ_RETURN_IF_ERROR(for_each_legacy_record(message, decompressor, limit, [&](const LegacyRecord& r) {
    if (r.offset >= from)
      write_legacy(messages, 0, r.offset, r.timestamp, r.append_time, optional_of(r.has_key, r.key),
                   optional_of(r.has_value, r.value));
    return true;
  }));
  return append_messages(messages, 0, wrapper.codec, 0, wrapper.offset, kNoTimestamp, decompressor, out);
}

}  // namespace

Result<Slice> down_convert(Bytes batches, int8_t to_magic, Offset from, Decompressor& decompressor, size_t limit,
                           size_t enough, int64_t* converted) {
  Buffer out;
  BatchIterator it(batches);
  for (auto batch = it.next(); batch && out.size() < enough; batch = it.next()) {
    const int8_t magic = magic_at(*batch);
    Status done;
    if (magic >= 2 && batch->size() < kBatchHeaderSize) {
      done = fail(Errc::kTruncated, "batch header");
    } else if (magic >= 2) {
      int64_t count = 0;
      done = convert_v2(BatchView(*batch), to_magic, from, decompressor, limit, out, count);
      if (done && converted != nullptr) *converted += count;
    } else if (magic > to_magic) {
      done = convert_v1(*batch, from, decompressor, limit, out);
    } else if (done = decompressor.spend(batch->size()); done) {
      out.raw(*batch);
    }
    if (done) continue;
    if (out.empty()) return std::unexpected(done.error());
    break;  // the next fetch starts at this batch, and gets the error
  }
  return out.to_slice();
}

}  // namespace kz::kafka
