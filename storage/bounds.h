// Bounds for what is configured of the disks' threads, to be used with clamp_config().
#pragma once
#include "core/base/clamp_config.h"

namespace kz::storage {

inline constexpr int kDiskThreadsMax = 128;  // for one purpose

}  // namespace kz::storage
