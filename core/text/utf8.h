// UTF-8 validation, and Java's UTF-16 view of a string (length, chars, hash code).
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace kz {

// Writes `text` to `out` with each maximal ill-formed subsequence replaced by U+FFFD, as Java's decoder does. Returns
// false and leaves `out` unchanged if the text is well formed.
bool repair_utf8(std::string_view text, std::string& out);
// Returns the text, repaired by repair_utf8 if necessary.
std::string valid_utf8(std::string text);

// The size in bytes of the character with which `s` begins; 0 if that is not valid UTF-8 (RFC 3629: no surrogates, no
// overlong forms). `s` is not empty.
size_t utf8_sequence_size(std::string_view s);

// String.length(): a code point above U+FFFF has length 2.
size_t utf16_length(std::string_view text);

// Calls put(char16_t) for each UTF-16 code unit. A stray or truncated sequence is passed byte by byte.
template <class Put>
void each_utf16(std::string_view text, Put put) {
  for (size_t i = 0; i < text.size();) {
    const auto lead = static_cast<uint8_t>(text[i]);
    const size_t size = lead < 0xC0 ? 1 : lead < 0xE0 ? 2 : lead < 0xF0 ? 3 : 4;
    if (size == 1 || i + size > text.size()) {
      put(char16_t{lead});
      ++i;
      continue;
    }
    uint32_t c = lead & (0x7Fu >> size);
    for (size_t k = 1; k < size; ++k) c = c << 6 | (static_cast<uint8_t>(text[i + k]) & 0x3Fu);
    i += size;
    if (c >= 0x10000) {
      put(static_cast<char16_t>(0xD7C0 + (c >> 10)));
      put(static_cast<char16_t>(0xDC00 + (c & 0x3FF)));
    } else {
      put(static_cast<char16_t>(c));
    }
  }
}

// String.hashCode().
uint32_t java_hash(std::string_view text);

}  // namespace kz
