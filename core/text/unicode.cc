#include "core/text/unicode.h"

#include <algorithm>
#include <boost/spirit/home/support/char_encoding/unicode/query.hpp>
#include <iterator>

#include "core/text/utf8.h"

namespace kz {
namespace {

namespace ucd = boost::spirit::ucd;

constexpr char32_t kStrayByte = 0xDC00;
constexpr char32_t kLastCodePoint = 0x10FFFF;

bool is_cased(char32_t code) { return ucd::is_lowercase(code) || ucd::is_uppercase(code); }

// The blocks that hold the unconditional mappings of SpecialCasing.txt.
bool has_long_upper_case(char32_t code) {
  constexpr std::pair<char32_t, char32_t> kRanges[] = {{0x149, 0x149},   {0x1F0, 0x1F0},   {0x390, 0x390},
                                                       {0x3B0, 0x3B0},   {0x587, 0x587},   {0x1E96, 0x1E9A},
                                                       {0x1F50, 0x1F56}, {0x1F80, 0x1FFC}, {0xFB00, 0xFB17}};
  return std::ranges::any_of(kRanges, [code](auto range) { return code >= range.first && code <= range.second; });
}

}  // namespace

std::u32string decode_utf8(std::string_view text) {
  std::u32string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const auto [code, bytes] = first_code_point(text);
    out += bytes > 0 ? code : static_cast<char32_t>(kStrayByte + static_cast<unsigned char>(text[0]));
    text.remove_prefix(std::max<size_t>(bytes, 1));
  }
  return out;
}

void append_utf8(std::string& out, char32_t code) { Utf8::encode(code, std::back_inserter(out)); }

std::string encode_utf8(std::u32string_view text) {
  std::string out;
  for (const char32_t code : text) {
    if (code >= kStrayByte + 0x80 && code <= kStrayByte + 0xFF) {
      out += static_cast<char>(code - kStrayByte);
    } else {
      append_utf8(out, code);
    }
  }
  return out;
}

std::string_view general_category(char32_t code) {
  // Boost numbers the categories in groups of eight.
  constexpr std::string_view kGroups[] = {"LuLlLtLmLo", "MnMeMc",         "NdNlNo",  "ZsZlZp",
                                          "CcCfCoCsCn", "PdPsPePcPoPiPf", "SmScSkSo"};
  if (code > kLastCodePoint) return "Cn";
  const auto category = static_cast<size_t>(ucd::get_category(code));
  // Boost's table holds zero, which means Lu, for unassigned code points.
  if (category == 0 && !ucd::is_uppercase(code)) return "Cn";
  return kGroups[category / 8].substr(category % 8 * 2, 2);
}

std::string to_lower_case(std::string_view text) {
  const std::u32string in = decode_utf8(text);
  std::u32string out;
  for (size_t i = 0; i < in.size(); ++i) {
    const bool ends_word = i > 0 && is_cased(in[i - 1]) && (i + 1 == in.size() || !is_cased(in[i + 1]));
    if (in[i] == U'\u0130') {  // I with a dot keeps the dot
      out += U"i\u0307";
    } else if (in[i] == U'\u03A3' && ends_word) {  // final sigma
      out += U'\u03C2';
    } else {
      out.push_back(ucd::to_lowercase(in[i]));
    }
  }
  return encode_utf8(out);
}

std::optional<std::string> to_upper_case(std::string_view text) {
  std::u32string out;
  for (const char32_t code : decode_utf8(text)) {
    if (has_long_upper_case(code)) return std::nullopt;
    if (code == U'\u00DF') {
      out += U"SS";
    } else {
      out.push_back(ucd::to_uppercase(code));
    }
  }
  return encode_utf8(out);
}

}  // namespace kz
