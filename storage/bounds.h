// Upper limits for the configured number of disk threads.
#pragma once
#include "core/base/clamp_config.h"

namespace kz::storage {

inline constexpr int kDiskThreadsMax = 128;  // per thread pool

}  // namespace kz::storage
