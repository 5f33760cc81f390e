// Hardware-accelerated CRC-32C. The CRC instruction processes eight bytes with a latency of three cycles and a
// throughput of one per cycle, so long inputs are split into three interleaved streams. On x86, a fourth stream uses
// the otherwise idle carry-less multiplier. Processors without the instruction use lookup tables.
#include <array>
#include <cstring>

#if defined(__x86_64__)
#include <wmmintrin.h>
#elif defined(__aarch64__)
#include <arm_acle.h>
#include <sys/auxv.h>
#endif

#include "core/bytes/checksum.h"

namespace kz {
namespace {

// Arithmetic on GF(2) polynomials modulo the Castagnoli polynomial. The highest bit is the coefficient of x^0.
constexpr uint32_t kCastagnoli = 0x82f63b78;

constexpr uint32_t crc_product(uint32_t a, uint32_t b) {
  uint32_t sum = 0;
  for (; a != 0; a <<= 1) {
    if (a >> 31 != 0) sum ^= b;
    b = (b >> 1) ^ ((b & 1) != 0 ? kCastagnoli : 0);
  }
  return sum;
}

// Returns x^bits. Appending that many zero bits multiplies a CRC by this factor.
constexpr uint32_t zero_bits(size_t bits) {
  uint32_t result = 0x80000000;
  for (uint32_t power = 0x40000000; bits != 0; bits >>= 1, power = crc_product(power, power)) {
    if (bits & 1) result = crc_product(result, power);
  }
  return result;
}
constexpr uint32_t zero_bytes(size_t bytes) { return zero_bits(8 * bytes); }

// Lookup table: `factor` multiplied by each possible value of the byte at position `place`.
using ByteMultiples = std::array<uint32_t, 256>;
constexpr ByteMultiples byte_multiples(uint32_t factor, int place) {
  ByteMultiples out{};
  for (uint32_t value = 0; value < 256; ++value) out[value] = crc_product(value << (8 * place), factor);
  return out;
}

uint64_t word_at(const std::byte* p) {
  uint64_t word;
  std::memcpy(&word, p, sizeof word);
  return word;
}

// kByPlace[n] is the table for a byte that is followed by n more bytes.
constexpr std::array<ByteMultiples, 8> kByPlace = {byte_multiples(zero_bytes(1), 0), byte_multiples(zero_bytes(2), 0),
                                                   byte_multiples(zero_bytes(3), 0), byte_multiples(zero_bytes(4), 0),
                                                   byte_multiples(zero_bytes(5), 0), byte_multiples(zero_bytes(6), 0),
                                                   byte_multiples(zero_bytes(7), 0), byte_multiples(zero_bytes(8), 0)};

}  // namespace

uint32_t crc32c_by_tables(Bytes data, uint32_t previous) {
  const std::byte* p = data.data();
  size_t size = data.size();
  uint32_t crc = ~previous;
  for (; size >= 8; p += 8, size -= 8) {
    const uint64_t word = word_at(p) ^ crc;
    crc = 0;
    for (size_t i = 0; i < 8; ++i) crc ^= kByPlace[7 - i][(word >> (8 * i)) & 0xff];
  }
  for (; size > 0; ++p, --size) crc = (crc >> 8) ^ kByPlace[0][(crc ^ std::to_integer<uint32_t>(*p)) & 0xff];
  return ~crc;
}

namespace {

#if defined(__x86_64__)
#define KZ_CRC_TARGET [[gnu::target("sse4.2")]]
bool has_crc_instruction() { return __builtin_cpu_supports("sse4.2") != 0; }
KZ_CRC_TARGET inline uint64_t crc_step(uint64_t crc, uint64_t word) { return __builtin_ia32_crc32di(crc, word); }
KZ_CRC_TARGET inline uint32_t crc_step(uint32_t crc, std::byte byte) {
  return __builtin_ia32_crc32qi(crc, std::to_integer<unsigned char>(byte));
}
#elif defined(__aarch64__)
#define KZ_CRC_TARGET [[gnu::target("+crc")]]
bool has_crc_instruction() { return (::getauxval(AT_HWCAP) & HWCAP_CRC32) != 0; }
KZ_CRC_TARGET inline uint64_t crc_step(uint64_t crc, uint64_t word) {
  return __crc32cd(static_cast<uint32_t>(crc), word);
}
KZ_CRC_TARGET inline uint32_t crc_step(uint32_t crc, std::byte byte) {
  return __crc32cb(crc, std::to_integer<unsigned char>(byte));
}
#endif

#ifdef KZ_CRC_TARGET
template <size_t kBytes>
constexpr std::array<ByteMultiples, 4> kZeroExtension = {
    byte_multiples(zero_bytes(kBytes), 0), byte_multiples(zero_bytes(kBytes), 1), byte_multiples(zero_bytes(kBytes), 2),
    byte_multiples(zero_bytes(kBytes), 3)};

// Extends the CRC by kBytes zero bytes.
template <size_t kBytes>
uint64_t with_zeros(uint64_t crc) {
  const auto& table = kZeroExtension<kBytes>;
  return table[0][crc & 0xff] ^ table[1][(crc >> 8) & 0xff] ^ table[2][(crc >> 16) & 0xff] ^
         table[3][(crc >> 24) & 0xff];
}

// Consumes blocks of 3 * kBytes as three interleaved streams, and advances `p` and `size`.
template <size_t kBytes>
KZ_CRC_TARGET uint64_t by_threes(uint64_t crc, const std::byte*& p, size_t& size) {
  for (; size >= 3 * kBytes; p += 3 * kBytes, size -= 3 * kBytes) {
    uint64_t second = 0, third = 0;
    for (size_t i = 0; i < kBytes; i += 8) {
      crc = crc_step(crc, word_at(p + i));
      second = crc_step(second, word_at(p + kBytes + i));
      third = crc_step(third, word_at(p + 2 * kBytes + i));
    }
    crc = with_zeros<2 * kBytes>(crc) ^ with_zeros<kBytes>(second) ^ third;
  }
  return crc;
}

#if defined(__x86_64__)
// Consumes blocks of 7 * kBytes. The first four parts are folded into 64 bytes (Gopal et al., "Fast CRC Computation for
// Generic Polynomials Using PCLMULQDQ Instruction", 2009) while the CRC instruction processes the other three.
template <size_t kBytes>
[[gnu::target("sse4.2,pclmul")]] uint64_t by_sevens(uint64_t crc, const std::byte*& p, size_t& size) {
  // Constants that advance each half of a 16-byte lane by 512 bits. The -1 corrects the shift of a bit-reflected
  // product.
  constexpr long long kLow = zero_bits(512 + 32 - 1), kHigh = zero_bits(512 - 32 - 1);
  const __m128i ahead{kLow, kHigh};
  for (; size >= 7 * kBytes; p += 7 * kBytes, size -= 7 * kBytes) {
    __m128i folded[4];
    std::memcpy(folded, p, sizeof folded);
    folded[0] ^= __m128i{static_cast<long long>(crc), 0};
    uint64_t read[3] = {};
    for (size_t i = 0;;) {
#pragma GCC unroll 6
      for (size_t n = 0; n < 6; ++n)
        read[n % 3] = crc_step(read[n % 3], word_at(p + (4 + n % 3) * kBytes + i + n / 3 * 8));
      if ((i += 16) == kBytes) break;
#pragma GCC unroll 4
      for (size_t n = 0; n < 4; ++n) {
        __m128i next;
        std::memcpy(&next, p + 4 * i + 16 * n, sizeof next);
        folded[n] = _mm_clmulepi64_si128(folded[n], ahead, 0x00) ^ _mm_clmulepi64_si128(folded[n], ahead, 0x11) ^ next;
      }
    }
    crc = 0;
#pragma GCC unroll 8
    for (size_t n = 0; n < 8; ++n) crc = crc_step(crc, static_cast<uint64_t>(folded[n / 2][n % 2]));
    for (const uint64_t part : read) crc = with_zeros<kBytes>(crc) ^ part;
  }
  return crc;
}
#endif

KZ_CRC_TARGET uint32_t by_instruction(uint32_t previous, const std::byte* p, size_t size) {
  uint64_t crc = previous;
#if defined(__x86_64__)
  if (size >= 7 * 2048 && __builtin_cpu_supports("pclmul")) crc = by_sevens<2048>(crc, p, size);
#endif
  crc = by_threes<2048>(crc, p, size);
  crc = by_threes<128>(crc, p, size);
  for (; size >= 8; p += 8, size -= 8) crc = crc_step(crc, word_at(p));
  uint32_t last = static_cast<uint32_t>(crc);
  for (; size > 0; ++p, --size) last = crc_step(last, *p);
  return last;
}
#endif

}  // namespace

uint32_t crc32c(Bytes data, uint32_t previous) {
#ifdef KZ_CRC_TARGET
  if (has_crc_instruction()) return ~by_instruction(~previous, data.data(), data.size());
#endif
  return crc32c_by_tables(data, previous);
}

}  // namespace kz
