// Redacts passwords from the configuration shown by the admin server, which requires no authentication. Pure functions.
#pragma once
#include <string>
#include <string_view>

#include "core/text/copy_mistakes.h"

namespace kz::zk {

inline constexpr const char* kHiddenValue = "***";

// Replaces each secret value in a properties file with kHiddenValue, and removes comments that mention a secret.
std::string hide_secrets(std::string_view properties_text);

}  // namespace kz::zk
