// Scales down the number of seeds in builds that are about ten times slower: those with a sanitizer, which look for
// memory and threading errors rather than protocol bugs, and those without optimization. `make test-sim` runs all.
#pragma once
#include <cstdint>

#include "core/base/sanitizers.h"

namespace kz::sim {

inline constexpr bool kSanitized = KZ_ASAN || KZ_TSAN;
#ifdef __OPTIMIZE__
inline constexpr bool kOptimized = true;
#else
inline constexpr bool kOptimized = false;
#endif

constexpr uint64_t seeds(uint64_t all) { return kSanitized ? (all + 9) / 10 : kOptimized ? all : (all + 7) / 8; }

// Whether a test runs `seed` after its earlier seeds have injected `faults`. It goes beyond seeds(all) until it has
// more than seeds(all) faults, because any new message changes the schedules, and a few seeds may then have hardly any.
constexpr bool needs_seed(uint64_t seed, uint64_t all, uint64_t faults) {
  return seed <= seeds(all) || (faults <= seeds(all) && seed <= 2 * all);
}

// Whether this build searches for a planted bug that may need up to `seeds_max` seeds.
constexpr bool searches_for_bug(uint64_t seeds_max) { return kOptimized || seeds_max <= 30; }

}  // namespace kz::sim
