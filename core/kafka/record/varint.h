// Stateless, bounds-checked varint decoding for the record iterators. Source: ByteUtils.java @ 3.4.0. As in Java,
// excess bits in the fifth byte (tenth for a varlong) are dropped.
#pragma once
#include <cstddef>
#include <cstdint>

namespace kz::kafka::detail {

// Adds with wraparound, as Java does. The operands come from untrusted data, so overflow must be defined.
constexpr int64_t wrapping_add(int64_t a, int64_t b) {
  return static_cast<int64_t>(static_cast<uint64_t>(a) + static_cast<uint64_t>(b));
}

// Both functions advance `p` past the number. They return false if it is truncated or too long for its type.
// Without always_inline, g++ emits six calls per record.
[[gnu::always_inline]] inline bool read_varint(const std::byte*& p, const std::byte* end, int32_t& out) {
  uint32_t value = 0;
  for (unsigned shift = 0; shift <= 28; shift += 7) {
    if (p == end) return false;
    const auto b = static_cast<uint32_t>(*p++);
    value |= (b & 0x7f) << shift;
    if ((b & 0x80) == 0) {
      out = static_cast<int32_t>((value >> 1) ^ (~(value & 1) + 1));
      return true;
    }
  }
  return false;
}

[[gnu::always_inline]] inline bool read_varlong(const std::byte*& p, const std::byte* end, int64_t& out) {
  uint64_t value = 0;
  for (unsigned shift = 0; shift <= 63; shift += 7) {
    if (p == end) return false;
    const auto b = static_cast<uint64_t>(*p++);
    value |= (b & 0x7f) << shift;
    if ((b & 0x80) == 0) {
      out = static_cast<int64_t>((value >> 1) ^ (~(value & 1) + 1));
      return true;
    }
  }
  return false;
}

}  // namespace kz::kafka::detail
