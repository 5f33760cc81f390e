// The checksums used by Kafka and ZooKeeper, with SIMD instructions where available. A 170-byte znode digest takes 30
// ns, compared with 300 ns in zlib. To checksum data in pieces, pass the last result as `previous`.
#pragma once
#include <cstddef>
#include <cstdint>
#include <span>

#include "core/bytes/slab.h"

namespace kz {

// CRC-32C (Castagnoli), as in Kafka record batches v2 and producer snapshots.
uint32_t crc32c(Bytes data, uint32_t previous = 0);
// Portable table-driven CRC-32C, about 15 times slower.
uint32_t crc32c_by_tables(Bytes data, uint32_t previous = 0);
// CRC-32 (IEEE), as in Kafka message sets v0/v1 and ZooKeeper node digests.
uint32_t crc32(Bytes data, uint32_t previous = 0);
// Adler-32, as in ZooKeeper's logs and snapshots. The empty checksum is 1.
uint32_t adler32(Bytes data, uint32_t previous = 1);

}  // namespace kz
