// Whether an error says something about what a file holds.
#pragma once
#include "core/base/result.h"

namespace kz {

// The bytes were read, and they are wrong. Nothing else is a reason to cut, skip or replace them: what could not be
// read may be whole.
inline bool is_damage(const Error& error) {
  return error.code == Errc::kCorrupt || error.code == Errc::kChecksum || error.code == Errc::kTruncated ||
         error.code == Errc::kMalformed || error.code == Errc::kUnsupportedVersion;
}

}  // namespace kz
