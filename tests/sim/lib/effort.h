// Scales down the number of seeds in sanitizer builds. They are about ten times slower and look for memory and
// threading errors rather than protocol bugs.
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
