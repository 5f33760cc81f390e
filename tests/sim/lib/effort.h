// How much a test simulates: a sanitizer build is some ten times slower, and looks for other faults than the
// protocol's.
#pragma once
#include <cstdint>

#include "core/base/sanitizers.h"

namespace kz::sim {

#if KZ_ASAN || KZ_TSAN
inline constexpr bool kSanitized = true;
#else
inline constexpr bool kSanitized = false;
#endif

constexpr uint64_t seeds(uint64_t all) { return kSanitized ? (all + 9) / 10 : all; }

}  // namespace kz::sim
