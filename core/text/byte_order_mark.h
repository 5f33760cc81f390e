// The byte order marks with which Windows programs begin a text file. Pure functions.
#pragma once
#include <string_view>

namespace kz {

inline std::string_view without_byte_order_mark(std::string_view text) {
  constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";
  return text.substr(text.starts_with(kUtf8Mark) ? kUtf8Mark.size() : 0);
}

inline bool has_utf16_mark(std::string_view text) {
  return text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF");
}
inline constexpr const char* kUtf16Error = "the text is UTF-16; convert it with `iconv -f UTF-16 -t UTF-8`";

}  // namespace kz
