#include "core/bytes/checksum.h"

#include <libdeflate.h>

namespace kz {

// libdeflate returns the initial checksum for a null pointer, and an empty span may hold one.

uint32_t crc32(Bytes data, uint32_t previous) {
  return data.empty() ? previous : libdeflate_crc32(previous, data.data(), data.size());
}

uint32_t adler32(Bytes data, uint32_t previous) {
  return data.empty() ? previous : libdeflate_adler32(previous, data.data(), data.size());
}

}  // namespace kz
