// UTF-8 validation, and Java's UTF-16 view of a string (length, chars, hash code).
#pragma once
#include <algorithm>
#include <bit>
#include <boost/nowide/utf/utf.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace kz {

using Utf8 = boost::nowide::utf::utf_traits<char>;

// Writes `text` to `out` with each maximal ill-formed subsequence replaced by U+FFFD, as Java's decoder does. Returns
// false and leaves `out` unchanged if the text is well formed.
bool repair_utf8(std::string_view text, std::string& out);
// Returns the text, repaired by repair_utf8 if necessary.
std::string valid_utf8(std::string text);

struct CodePoint {
  char32_t value = 0;
  size_t bytes = 0;
};
// Decodes the character with which `text` begins. The result is U+FFFD with 0 bytes if that is not valid UTF-8
// (RFC 3629: no surrogates, no overlong forms).
CodePoint first_code_point(std::string_view text);

// String.length(): a code point above U+FFFF has length 2.
size_t utf16_length(std::string_view text);

// Calls put(char16_t) for each UTF-16 code unit. A stray or truncated sequence is passed byte by byte.
template <class Put>
void each_utf16(std::string_view text, Put put) {
  for (auto at = text.begin(); at != text.end();) {
    const bool truncated = std::min(std::countl_one(static_cast<uint8_t>(*at)), 4) > text.end() - at;
    const uint32_t code = truncated ? static_cast<uint8_t>(*at++) : Utf8::decode_valid(at);
    char16_t units[2];
    std::for_each(units, boost::nowide::utf::utf_traits<char16_t>::encode(code, units), std::ref(put));
  }
}

// String.hashCode().
uint32_t java_hash(std::string_view text);

}  // namespace kz
