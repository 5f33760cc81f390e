// Escapes text for a java.util.Properties file.
#pragma once
#include <fmt/format.h>

#include <string>
#include <string_view>

#include "core/text/utf8.h"

namespace kz {

// Escapes only the characters that have a meaning in the format. For display, and for text that stays UTF-8.
inline std::string escape_property_syntax(std::string_view text, bool is_key) {
  constexpr std::string_view kControls = "\n\r\t\f", kLetters = "nrtf";
  std::string out;
  for (const char c : text) {
    if (const size_t control = kControls.find(c); control != std::string_view::npos) {
      out += {'\\', kLetters[control]};
      continue;
    }
    if (c == '\\' || ((is_key || out.empty()) && std::string_view(" =:#!").contains(c))) out += '\\';
    out += c;
  }
  return out;
}

// Returns a key or a value for a file. UTF-8 text becomes ASCII, which every reader decodes alike. Other bytes stay.
inline std::string escape_property(std::string_view text, bool is_key) {
  const std::string escaped = escape_property_syntax(text, is_key);
  std::string out;
  for (std::string_view rest = escaped; !rest.empty();) {
    const size_t bytes = std::max<size_t>(first_code_point(rest).bytes, 1);
    if (bytes == 1) {
      out += rest[0];
    } else {
      each_utf16(rest.substr(0, bytes), [&out](uint16_t unit) { out += fmt::format("\\u{:04x}", unit); });
    }
    rest.remove_prefix(bytes);
  }
  return out;
}

}  // namespace kz
