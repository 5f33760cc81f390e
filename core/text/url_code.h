// Text as a part of a URL or of a form has it.
#pragma once
#include <string>
#include <string_view>

namespace kz {

// What is no letter, digit, '.', '-' or '_' becomes %XX, a space too.
std::string url_encode(std::string_view text);
// Also takes '+' for a space.
std::string url_decode(std::string_view text);

}  // namespace kz
