#include <doctest/doctest.h>

#include <array>

#include "core/bytes/checksum.h"
#include "core/bytes/reader.h"
#include "core/bytes/siphash.h"
#include "core/bytes/writer.h"
#include "core/text/text.h"

using namespace kz;

TEST_CASE("varints round-trip at boundary values, and truncated varints are rejected") {
  for (int64_t v : {int64_t{0}, int64_t{-1}, int64_t{1}, int64_t{63}, int64_t{64}, int64_t{-64}, int64_t{-65},
                    INT64_MAX, INT64_MIN}) {
    Buffer b;
    b.varlong(v);
    CHECK(b.size() == varint_size(v));
    Reader r(b.bytes());
    CHECK(r.varlong() == v);
    CHECK(r.at_end());
    for (size_t cut = 0; cut < b.size(); ++cut) {
      Reader t(b.bytes().first(cut));
      t.varlong();
      CHECK_FALSE(t.ok());
    }
  }
  Buffer five;
  for (int i = 0; i < 5; ++i) five.u8(0xff);
  Reader r(five.bytes());
  r.uvarint();
  CHECK_FALSE(r.ok());
}

TEST_CASE("reading past the end returns zeros and sets the error flag") {
  Buffer b;
  b.i16(-2);
  Reader r(b.bytes());
  CHECK(r.i16() == -2);
  CHECK(r.i64() == 0);
  CHECK_FALSE(r.ok());
  CHECK(r.raw(1).empty());
}

TEST_CASE("checksums have their standard check values") {
  CHECK(crc32c(as_bytes("123456789")) == 0xe3069283);
  CHECK(crc32(as_bytes("123456789")) == 0xcbf43926);
  CHECK(adler32(as_bytes("Wikipedia")) == 0x11e60398);
}

TEST_CASE("siphash matches the reference test vectors") {
  constexpr std::array<uint64_t, 2> kKey = {0x0706050403020100, 0x0f0e0d0c0b0a0908};
  std::array<std::byte, 15> data;
  for (size_t i = 0; i < data.size(); ++i) data[i] = static_cast<std::byte>(i);
  CHECK(siphash(kKey, {}) == Hash128{0xe6a825ba047f81a3, 0x930255c71472f66d});
  CHECK(siphash(kKey, Bytes(data).first(1)) == Hash128{0x44af996bd8c187da, 0x45fc229b11597634});
  CHECK(siphash(kKey, data) == Hash128{0x11a8b03399e99354, 0xd9c3cf970fec087e});
}

// A reference CRC that processes one bit at a time.
static uint32_t crc_by_bits(uint32_t polynomial, Bytes data, uint32_t previous) {
  uint32_t crc = ~previous;
  for (const std::byte b : data) {
    crc ^= std::to_integer<uint32_t>(b);
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? polynomial : 0);
  }
  return ~crc;
}

static uint32_t adler_by_bytes(Bytes data, uint32_t previous) {
  uint32_t a = previous & 0xffff, b = previous >> 16;
  for (const std::byte byte : data) {
    a = (a + std::to_integer<uint32_t>(byte)) % 65521;
    b = (b + a) % 65521;
  }
  return b << 16 | a;
}

TEST_CASE("checksums match the reference for any length, alignment and initial value") {
  std::vector<std::byte> text(50'000);
  uint32_t random = 1;
  for (std::byte& b : text) b = static_cast<std::byte>((random = random * 1664525 + 1013904223) >> 24);
  uint32_t crc = 0, crc_c = 0, adler = 1;
  for (size_t size = 0; size < text.size(); size += size < 1000 ? 1 : 997) {
    CAPTURE(size);
    const Bytes data = Bytes(text).subspan(std::min(size % 13, text.size() - size), size);
    const uint32_t wanted = crc_by_bits(0x82f63b78, data, crc_c);
    CHECK(crc32c_by_tables(data, crc_c) == wanted);
    CHECK((crc_c = crc32c(data, crc_c)) == wanted);
    const uint32_t wanted_ieee = crc_by_bits(0xedb88320, data, crc);
    CHECK((crc = crc32(data, crc)) == wanted_ieee);
    const uint32_t wanted_adler = adler_by_bytes(data, adler);
    CHECK((adler = adler32(data, adler)) == wanted_adler);
  }
  CHECK((crc32c({}, 7) == 7 && crc32({}, 7) == 7 && adler32({}, 7) == 7));
}

TEST_CASE("a slice shares its slab and outlives the original") {
  Slice part;
  {
    Slice whole = Slice::copy_of("hello world");
    part = whole.sub(6, 5);
  }
  CHECK(part.text() == "world");
}

TEST_CASE("hex_text formats bytes as hexadecimal digits") {
  CHECK(hex_text({"\x00\x0f\xa5\xff", 4}) == "000fa5ff");
  CHECK(hex_text("").empty());
}
