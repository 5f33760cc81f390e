// Long work on a reactor is done in turns, so that requests between them do not wait.
#pragma once
#include <chrono>

#include "core/base/time.h"

namespace kz::server {

inline constexpr Duration kTurn = std::chrono::microseconds(500);
inline int64_t steady_ns() { return std::chrono::steady_clock::now().time_since_epoch().count(); }

}  // namespace kz::server
