// How a unit of `kz deploy` keeps the broker off a directory whose disk is not mounted.
#pragma once

namespace kz::config {

// The environment variable that sets LogManagerOptions::owner_file.
inline constexpr const char* kOwnerFileVariable = "KZ_LOG_DIR_OWNER_FILE";

}  // namespace kz::config
