// ISO-8859-1, in which Java reads properties files. Pure functions.
#pragma once
#include <algorithm>
#include <string>
#include <string_view>

#include "core/text/unicode.h"
#include "core/text/utf8.h"

namespace kz {

inline std::string latin1_to_utf8(std::string_view bytes) {
  const auto* codes = reinterpret_cast<const unsigned char*>(bytes.data());
  return encode_utf8(std::u32string(codes, codes + bytes.size()));
}

// Returns the text that an editor shows for a value that was read as ISO-8859-1. Only for messages.
inline std::string as_in_editor(std::string_view value) {
  const std::u32string codes = decode_utf8(value);
  const std::string bytes(codes.begin(), codes.end());
  const bool latin1 = std::ranges::all_of(codes, [](char32_t code) { return code <= 0xFF; });
  return latin1 && valid_utf8(bytes) == bytes ? bytes : std::string(value);
}

}  // namespace kz
