// Bounds for what is configured of the disks' threads, to be used with at_most().
#pragma once
#include "core/base/at_most.h"

namespace kz::storage {

inline constexpr int kDiskThreadsMax = 128;  // for one purpose

}  // namespace kz::storage
