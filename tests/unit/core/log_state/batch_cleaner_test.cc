// Tests which records compaction retains: superseded records, tombstones, transactions, producer state and legacy
// formats. The rules match LogCleanerTest.scala @ 3.4.0.
#include "core/log_state/batch_cleaner.h"

#include <doctest/doctest.h>

#include <string>

#include "core/kafka/record/control.h"
#include "core/kafka/record/legacy.h"

using namespace kz;
using namespace kz::log_state;
using kafka::BatchOptions;
using kafka::BatchView;
using kafka::ControlType;

namespace {

constexpr int64_t kNow = 1'700'000'000'000;
constexpr int64_t kRetention = 1000;

// Builds a batch from text. "a=1 b=2 c" is two values and a tombstone at consecutive offsets. "-" is a null key.
Slice records(BatchOptions options, std::string_view text) {
  kafka::BatchBuilder builder(options);
  for (int64_t time = kNow - 500; !text.empty(); ++time) {
    const std::string_view one = text.substr(0, text.find(' '));
    text.remove_prefix(std::min(text.size(), one.size() + 1));
    const size_t equals = one.find('=');
    const std::string_view key = one.substr(0, equals);
    builder.append(time, key == "-" ? std::nullopt : std::optional(as_bytes(key)),
                   equals == std::string_view::npos ? std::nullopt : std::optional(as_bytes(one.substr(equals + 1))));
  }
  return builder.finish();
}

Slice marker(Offset offset, int64_t producer, ControlType type) {
  return kafka::build_end_txn_marker(offset, kNow, 0, producer, 0, {type, 0});
}

struct Cleaning {
  std::vector<AbortedEntry> aborted{};
  LastRecords producers{};
  int64_t now_ms = kNow;
  int64_t map_bytes = 1 << 20;
  Offset from = 0;
  Offset high_watermark = -1;
  // Results of the last run.
  Offset end = 0;
  std::vector<AbortedEntry> kept_aborted{};

  // Cleans the batches as one log and returns the retained batches.
  std::vector<Slice> operator()(const std::vector<Slice>& batches) {
    OffsetMap map(map_bytes, 0.9, {1, 2});
    KeyScan keys(map, from, aborted);
    for (const Slice& batch : batches) {
      const auto room = keys.add(batch);
      REQUIRE(room);
      if (!*room) break;
    }
    end = keys.end();
    BatchCleaner cleaner({&map, end, now_ms, kRetention, kCleanedBodyMax, high_watermark}, aborted);
    cleaner.set_producers(producers);
    Buffer out;
    for (const Slice& batch : batches) REQUIRE(cleaner.clean(batch, out));
    kept_aborted = cleaner.take_aborted();
    std::vector<Slice> left;
    kafka::BatchIterator it(out.bytes());
    while (const auto batch = it.next()) {
      REQUIRE((kafka::magic_at(*batch) == 2 ? BatchView(*batch).crc_ok() : kafka::legacy_crc_ok(*batch)));
      left.push_back(Slice::copy_of(*batch));
    }
    REQUIRE(it.remaining() == 0);
    return left;
  }
};

// Formats a batch as "0-2: a=1@-500 c@-498": its offset range, then its records with timestamps relative to kNow.
// A legacy message is "5 (magic 1)".
std::string show(const Slice& bytes) {
  if (const int magic = kafka::magic_at(bytes.bytes()); magic < 2)
    return std::to_string(kafka::parse_legacy(bytes.bytes())->offset) + " (magic " + std::to_string(magic) + ")";
  const BatchView batch(bytes.bytes());
  kafka::Decompressor decompressor;
  const auto body = kafka::uncompressed_body(bytes, decompressor, 1 << 20);
  REQUIRE(body);
  std::string out = std::to_string(batch.base_offset()) + "-" + std::to_string(batch.last_offset()) + ":";
  kafka::RecordIterator it(batch, *body);
  kafka::RecordView r;
  while (it.next(r)) {
    out += batch.control()
               ? " marker"
               : " " + std::string(as_text(r.key)) + (r.has_value ? "=" : "") + std::string(as_text(r.value));
    out += "@" + std::to_string(r.timestamp - kNow);
  }
  REQUIRE(it.status());
  return out;
}

std::vector<std::string> show(const std::vector<Slice>& batches) {
  std::vector<std::string> out;
  for (const Slice& b : batches) out.push_back(show(b));
  return out;
}

using Lines = std::vector<std::string>;

}  // namespace

TEST_CASE("the last record of each key is retained with its offset and timestamp") {
  for (const auto codec :
       {kafka::Codec::kNone, kafka::Codec::kGzip, kafka::Codec::kSnappy, kafka::Codec::kLz4, kafka::Codec::kZstd}) {
    Cleaning clean;
    const auto left =
        clean({records({.codec = codec}, "a=1 b=1 c=1 -=x"), records({.codec = codec, .base_offset = 4}, "a=2 a=3"),
               records({.codec = codec, .base_offset = 6}, "b=2")});
    CHECK(show(left) == Lines{"0-3: c=1@-498", "4-5: a=3@-499", "6-6: b=2@-500"});
    CHECK(BatchView(left[0].bytes()).codec() == codec);
    CHECK(BatchView(left[0].bytes()).max_timestamp() == kNow - 498);
    CHECK(clean.end == 7);
  }
}

TEST_CASE("the last batch of a log is retained without its records, until another follows") {
  Cleaning clean;
  clean.high_watermark = 3;
  std::vector<Slice> log = clean({records({}, "a=1 b=1"), records({.base_offset = 2}, "a")});
  clean.now_ms += kRetention;
  log = clean(log);
  CHECK(show(log) == Lines{"0-1: b=1@-499", "2-2:"});
  log.push_back(records({.base_offset = 3}, "c=1"));
  clean.high_watermark = 4;
  CHECK(show(clean(log)) == Lines{"0-1: b=1@-499", "3-3: c=1@-500"});
}

TEST_CASE("records with the same offset are not confused") {
  Cleaning clean;
  const auto left = clean({records({}, "a=1 b=1"), records({.base_offset = 1}, "c=1 b=2")});
  CHECK(show(left) == Lines{"0-1: a=1@-500", "1-2: c=1@-500 b=2@-499"});
}

TEST_CASE("a batch without superseded records is copied unchanged") {
  const Slice batch =
      records({.leader_epoch = 7, .producer_id = 3, .producer_epoch = 1, .base_sequence = 5}, "a=1 b=2");
  Cleaning clean;
  const auto left = clean({batch});
  REQUIRE(left.size() == 1);
  CHECK(left[0].text() == batch.text());
}

TEST_CASE("records beyond the offset map's capacity are retained until the next pass") {
  Cleaning clean;
  clean.map_bytes = 24 * 3;  // two keys
  const std::vector<Slice> log = {records({}, "a=1 b=1 a=2"), records({.base_offset = 3}, "c=1 c=2 a=3")};
  const auto first = clean(log);
  CHECK(clean.end == 3);
  CHECK(show(first) == Lines{"0-2: b=1@-499 a=2@-498", "3-5: c=1@-500 c=2@-499 a=3@-498"});
  clean.from = clean.end;
  CHECK(show(clean(first)) == Lines{"0-2: b=1@-499", "3-5: c=2@-499 a=3@-498"});
  CHECK(clean.end == 6);
}

TEST_CASE("tombstones get a delete horizon in the first pass and are removed after it") {
  for (const auto codec : {kafka::Codec::kNone, kafka::Codec::kZstd}) {
    Cleaning clean;
    auto left = clean({records({.codec = codec}, "a=1 b=1"), records({.codec = codec, .base_offset = 2}, "a c=1")});
    CHECK(show(left) == Lines{"0-1: b=1@-499", "2-3: a@-500 c=1@-499"});
    CHECK(!BatchView(left[0].bytes()).has_delete_horizon());
    const BatchView deleting(left[1].bytes());
    REQUIRE(deleting.has_delete_horizon());
    CHECK(deleting.base_timestamp() == kNow + kRetention);
    CHECK(deleting.max_timestamp() == kNow - 499);
    // They are unchanged until the horizon.
    clean.now_ms = kNow + kRetention - 1;
    CHECK(clean(left)[1].text() == left[1].text());
    clean.now_ms = kNow + kRetention;
    left = clean(left);
    CHECK(show(left) == Lines{"0-1: b=1@-499", "2-3: c=1@-499"});
    CHECK(BatchView(left[1].bytes()).has_delete_horizon());
  }
}

TEST_CASE("the last batch of an active producer is retained as an empty batch") {
  const auto of = [](int64_t id, int32_t sequence, Offset base) {
    return BatchOptions{
        .base_offset = base, .leader_epoch = 2, .producer_id = id, .producer_epoch = 1, .base_sequence = sequence};
  };
  const std::vector<Slice> log = {records(of(1, 0, 0), "a=1 b=1"), records(of(2, 0, 2), "a=2 b=2"),
                                  records(of(3, 7, 4), "a=3 b=3")};
  Cleaning clean;
  clean.producers = {{1, {1, 1}}, {3, {5, 1}}};  // 2 has expired
  const auto left = clean(log);
  CHECK(show(left) == Lines{"0-1:", "4-5: a=3@-500 b=3@-499"});
  const BatchView empty(left[0].bytes());
  CHECK(left[0].size() == kafka::kBatchHeaderSize);
  CHECK(empty.count() == 0);
  CHECK(empty.producer_id() == 1);
  CHECK(empty.producer_epoch() == 1);
  CHECK(empty.last_sequence() == 1);
  CHECK(empty.leader_epoch() == 2);
  CHECK(empty.max_timestamp() == kNow - 499);
  // The empty batch is removed once the producer has written a later one.
  clean.producers = {{1, {9, 1}}};
  CHECK(show(clean(left)) == Lines{"4-5: a=3@-500 b=3@-499"});
}

TEST_CASE("aborted records are removed immediately and markers after their data and delete horizon") {
  const auto txn = [](int64_t id, Offset base) {
    return BatchOptions{
        .base_offset = base, .producer_id = id, .producer_epoch = 0, .base_sequence = 0, .transactional = true};
  };
  const AbortedEntry aborted{1, 1, 3, 3};
  Cleaning clean{.aborted = {aborted}};
  clean.producers = {{1, {9, 0}}, {2, {9, 0}}};
  auto left = clean({records({}, "a=1"), records(txn(1, 1), "a=2"), records(txn(2, 2), "b=1"),
                     marker(3, 1, ControlType::kAbort), marker(4, 2, ControlType::kCommit),
                     records({.base_offset = 5}, "b=2")});
  // Aborted records do not supersede earlier ones.
  CHECK(show(left) == Lines{"0-0: a=1@-500", "3-3: marker@0", "4-4: marker@0", "5-5: b=2@-500"});
  CHECK(clean.kept_aborted == std::vector{aborted});  // its data existed when this pass began
  CHECK(!BatchView(left[1].bytes()).has_delete_horizon());

  left = clean(left);  // both transactions are now empty, so the markers get a delete horizon
  CHECK(left.size() == 4);
  CHECK(clean.kept_aborted.empty());
  CHECK(BatchView(left[1].bytes()).base_timestamp() == kNow + kRetention);
  CHECK(BatchView(left[2].bytes()).has_delete_horizon());
  clean.now_ms = kNow + kRetention;
  CHECK(show(clean(left)) == Lines{"0-0: a=1@-500", "5-5: b=2@-500"});
  // A marker that is the only record of a producer's epoch is retained as an empty batch.
  clean.producers = {{1, {-1, 0}}};
  CHECK(show(clean(left)) == Lines{"0-0: a=1@-500", "3-3:", "5-5: b=2@-500"});
}

TEST_CASE("an active producer's last aborted batch is retained empty with its marker") {
  const BatchOptions options{
      .base_offset = 0, .producer_id = 1, .producer_epoch = 0, .base_sequence = 0, .transactional = true};
  Cleaning clean{.aborted = {{1, 0, 1, 1}}, .producers = {{1, {0, 0}}}};
  const auto left = clean({records(options, "a=1"), marker(1, 1, ControlType::kAbort)});
  CHECK(show(left) == Lines{"0-0:", "1-1: marker@0"});
  CHECK(show(clean(left)) == show(left));
  CHECK(clean.kept_aborted.size() == 1);
}

TEST_CASE("legacy messages are never merged, and only a tombstone becomes a v2 batch") {
  const auto message = [](Offset offset, std::string_view key, std::optional<std::string_view> value, int8_t magic) {
    Buffer out;
    kafka::write_legacy(out, magic, offset, kNow, false, as_bytes(key),
                        value ? std::optional(as_bytes(*value)) : std::nullopt);
    return out.to_slice();
  };
  Cleaning clean;
  auto left = clean({message(0, "a", "1", 0), message(1, "b", "1", 1), message(5, "c", {}, 1), message(6, "a", "2", 1),
                     records({.base_offset = 7}, "b=2")});
  CHECK(show(left) == Lines{"5-5: c@0", "6 (magic 1)", "7-7: b=2@-500"});
  clean.now_ms = kNow + kRetention;
  CHECK(show(clean(left)) == Lines{"6 (magic 1)", "7-7: b=2@-500"});
}

TEST_CASE("a legacy message with a corrupt offset is an error") {
  const auto accepts = [](std::initializer_list<Offset> offsets) {
    OffsetMap map(1 << 20, 0.9, {1, 2});
    BatchCleaner cleaner({&map, 10, kNow, kRetention}, {});
    return std::ranges::all_of(offsets, [&](Offset offset) {
      Buffer message, out;
      kafka::write_legacy(message, 1, offset, kNow, false, as_bytes("k"), as_bytes("v"));
      return cleaner.clean(message.bytes(), out).has_value();
    });
  };
  CHECK(accepts({0, INT32_MAX}));
  CHECK_FALSE(accepts({5, INT64_MIN}));
  CHECK_FALSE(accepts({-5, INT64_MAX}));
}

TEST_CASE("a batch with a wrong record count is an error") {
  Slice batch = records({}, "a=1 b=2");
  kafka::MutableBatch(batch.mutable_bytes()).set_count(3);
  OffsetMap map(1 << 20, 0.9, {1, 2});
  CHECK(KeyScan(map, 0, {}).add(batch).error().code == Errc::kMalformed);
  BatchCleaner cleaner({&map, 10, kNow, kRetention}, {});
  Buffer out;
  CHECK(cleaner.clean(batch, out).error().code == Errc::kMalformed);
  CHECK(out.empty());
}
