#include "core/bytes/siphash.h"

#include <bit>
#include <cstring>

namespace kz {

namespace {

struct SipState {
  uint64_t v0, v1, v2, v3;
  void rounds(int n) {
#pragma GCC unroll 4
    for (; n > 0; --n) {
      v0 += v1;
      v2 += v3;
      v1 = std::rotl(v1, 13) ^ v0;
      v3 = std::rotl(v3, 16) ^ v2;
      v0 = std::rotl(v0, 32);
      v2 += v1;
      v0 += v3;
      v1 = std::rotl(v1, 17) ^ v2;
      v3 = std::rotl(v3, 21) ^ v0;
      v2 = std::rotl(v2, 32);
    }
  }
  void take(uint64_t word) {
    v3 ^= word;
    rounds(2);
    v0 ^= word;
  }
  uint64_t sum() const { return v0 ^ v1 ^ v2 ^ v3; }
};

}  // namespace

Hash128 siphash(const std::array<uint64_t, 2>& key, Bytes data) {
  static_assert(std::endian::native == std::endian::little);
  SipState s{key[0] ^ 0x736f6d6570736575, key[1] ^ 0x646f72616e646f6d ^ 0xee, key[0] ^ 0x6c7967656e657261,
             key[1] ^ 0x7465646279746573};
  const std::byte* p = data.data();
  size_t left = data.size();
  for (; left >= 8; left -= 8, p += 8) {
    uint64_t word = 0;
    std::memcpy(&word, p, 8);
    s.take(word);
  }
  uint64_t last = 0;
  for (size_t i = 0; i < left; ++i) last |= static_cast<uint64_t>(p[i]) << (8 * i);
  s.take(last | (uint64_t{data.size()} << 56));
  s.v2 ^= 0xee;
  s.rounds(4);
  Hash128 out;
  out.first = s.sum();
  s.v1 ^= 0xdd;
  s.rounds(4);
  out.second = s.sum();
  return out;
}

}  // namespace kz
