// Unicode code points: UTF-8 in both directions, general categories, and case mapping as java.lang.String does it.
// Independent of the locale. Pure functions.
#pragma once
#include <optional>
#include <string>
#include <string_view>

namespace kz {

// A byte that is not part of well-formed UTF-8 becomes the surrogate U+DC00 + byte, which encode_utf8 turns back.
std::u32string decode_utf8(std::string_view text);
std::string encode_utf8(std::u32string_view text);
void append_utf8(std::string& out, char32_t code);

// The two-letter general category: "Lu", "Nd".
std::string_view general_category(char32_t code);

// String.toLowerCase(Locale.ENGLISH).
std::string to_lower_case(std::string_view text);
// String.toUpperCase(Locale.ENGLISH). Null if the text has a ligature or another letter, except U+00DF, whose upper
// case is several letters.
std::optional<std::string> to_upper_case(std::string_view text);

}  // namespace kz
