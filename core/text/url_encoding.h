// Percent-encoding for URL components and form data.
#pragma once
#include <string>
#include <string_view>

namespace kz {

// Encodes every byte except ASCII letters, digits, '.', '-' and '_' as %XX. A space becomes %20.
std::string url_encode(std::string_view text);
// Decodes %XX sequences and leaves malformed ones unchanged. '+' means a space in queries and forms, but not in paths.
std::string url_decode(std::string_view text, bool plus_is_space = true);

}  // namespace kz
