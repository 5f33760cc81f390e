// Formats an Error for log lines and user messages.
#pragma once
#include <string>

#include "core/base/result.h"

namespace kz {

// Returns the description of the code ("permission denied"), or strerror() of the errno if the code is generic ("Too
// many open files").
std::string error_text(const Error& error);

}  // namespace kz
