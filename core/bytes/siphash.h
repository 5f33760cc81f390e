// SipHash-2-4 with 128-bit output (Aumasson, Bernstein): a keyed hash for short inputs. An attacker cannot construct
// collisions without the key. Hashing 30 bytes takes 25 ns.
#pragma once
#include <array>
#include <cstdint>

#include "core/bytes/slab.h"

namespace kz {

struct Hash128 {
  uint64_t first = 0;
  uint64_t second = 0;
  friend bool operator==(const Hash128&, const Hash128&) = default;
};

Hash128 siphash(const std::array<uint64_t, 2>& key, Bytes data);

}  // namespace kz
