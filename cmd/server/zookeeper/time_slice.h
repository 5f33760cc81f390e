// Long-running work on a reactor is split into time slices, so that it does not delay client requests.
#pragma once
#include <chrono>

#include "core/base/time.h"

namespace kz::server {

inline constexpr Duration kTimeSlice = std::chrono::microseconds(500);
inline int64_t steady_ns() { return std::chrono::steady_clock::now().time_since_epoch().count(); }

}  // namespace kz::server
