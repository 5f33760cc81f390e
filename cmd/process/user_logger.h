// The logger for warnings that a user must see even in a command that hides those about connections, such as a warning
// that a setting has no effect.
#pragma once
#include "core/base/log.h"

namespace kz {

inline constexpr const char* kUserLogger = "kz.Client";
inline log::Logger user_logger() { return log::Logger(kUserLogger); }

}  // namespace kz
