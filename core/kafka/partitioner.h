// Chooses the partition for a record as the Java producer does.
// Source: Utils.murmur2, BuiltInPartitioner.java @ 3.4.0; KIP-480 (sticky partitioner).
#pragma once
#include <cstdint>
#include <span>

#include "core/base/rng.h"
#include "core/bytes/slab.h"

namespace kz::kafka {

// Java's 32-bit murmur2 with its fixed seed. Signed, as Java prints it.
int32_t murmur2(Bytes data);

// Utils.toPositive: clears the sign bit. This is not the absolute value.
constexpr int32_t to_positive(int32_t number) { return number & 0x7fffffff; }

// Requires partition_count > 0.
inline int32_t partition_for_key(Bytes key, int32_t partition_count) {
  return to_positive(murmur2(key)) % partition_count;
}

// Chooses the partition for records without a key. It sticks to one partition until switch_partition() is called for a
// completed batch, and then picks a different available partition at random. Not thread-safe.
class StickyPartitioner {
 public:
  // `available` lists the partitions that have a leader; if it is empty, all partitions are candidates. Requires
  // partition_count > 0.
  int32_t partition(std::span<const int32_t> available, int32_t partition_count, Rng& rng);
  void switch_partition() { switch_ = true; }

 private:
  int32_t current_ = -1;
  bool switch_ = true;
};

}  // namespace kz::kafka
