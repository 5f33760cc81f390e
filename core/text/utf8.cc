#include "core/text/utf8.h"

#include <cstdint>
#include <cstring>

namespace kz {
namespace {

// Returns the size of the well-formed prefix.
size_t well_formed_bytes(std::string_view text) {
  size_t at = 0;
  while (at < text.size()) {
    // Fast path: skip eight ASCII bytes at a time.
    for (uint64_t word = 0; at + sizeof word < text.size(); at += sizeof word) {
      std::memcpy(&word, text.data() + at, sizeof word);
      if ((word & 0x8080808080808080ULL) != 0) break;
    }
    const size_t bytes = first_code_point(text.substr(at)).bytes;
    if (bytes == 0) break;
    at += bytes;
  }
  return at;
}

// Returns how many bytes of an ill-formed sequence Java replaces at once: as many as could begin a character or a
// surrogate, and at least one.
size_t ill_formed_bytes(std::string_view text) {
  size_t bytes = 1;
  const size_t bytes_max = std::min<size_t>(text.size(), 1 + std::max(Utf8::trail_length(text[0]), 0));
  while (bytes < bytes_max && Utf8::is_trail(text[bytes])) ++bytes;
  const std::string completed = std::string(text.substr(0, bytes)) + "\x80\x80";
  return text[0] == '\xED' || first_code_point(completed).bytes > 0 ? bytes : 1;
}

}  // namespace

CodePoint first_code_point(std::string_view text) {
  auto end = text.begin();
  const auto code = Utf8::decode(end, text.end());
  if (!boost::nowide::utf::is_valid_codepoint(code)) return {0xFFFD, 0};
  return {code, static_cast<size_t>(end - text.begin())};
}

bool repair_utf8(std::string_view text, std::string& out) {
  size_t good = well_formed_bytes(text);
  if (good == text.size()) return false;
  for (out.clear(); good < text.size(); good = well_formed_bytes(text)) {
    out.append(text.substr(0, good)).append("\xEF\xBF\xBD");
    text.remove_prefix(good + ill_formed_bytes(text.substr(good)));
  }
  out.append(text);
  return true;
}

std::string valid_utf8(std::string text) {
  std::string repaired;
  if (repair_utf8(text, repaired)) return repaired;
  return text;
}

size_t utf16_length(std::string_view text) {
  size_t length = 0;
  for (const char c : text) length += (c & 0xC0) == 0x80 ? 0 : static_cast<unsigned char>(c) >= 0xF0 ? 2 : 1;
  return length;
}

uint32_t java_hash(std::string_view text) {
  uint32_t hash = 0;
  each_utf16(text, [&hash](char16_t c) { hash = hash * 31 + c; });
  return hash;
}

}  // namespace kz
