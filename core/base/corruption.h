// Distinguishes corrupt file contents from failures to read a file.
#pragma once
#include "core/base/result.h"

namespace kz {

// True if the data was read and is invalid. Only such an error justifies truncating, skipping or replacing data. After
// any other error, the data may still be intact.
inline bool is_corruption(const Error& error) {
  return error.code == Errc::kCorrupt || error.code == Errc::kChecksum || error.code == Errc::kTruncated ||
         error.code == Errc::kMalformed || error.code == Errc::kUnsupportedVersion;
}

}  // namespace kz
