// Escapes client-supplied text so that it is safe to print or log. Pure functions.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>

namespace kz {

// The length of the longest prefix that is valid UTF-8 and cannot control a terminal. Unsafe are the C0 and C1
// controls, DEL, and the bidirectional overrides and isolates. Tab, "\n" and "\r\n" are safe.
size_t printable_prefix(std::string_view text);

// Replaces each unsafe character with \uXXXX, as JSON does, and each byte that is not valid UTF-8 with \xXX.
std::string escape_controls(std::string_view text);

}  // namespace kz
