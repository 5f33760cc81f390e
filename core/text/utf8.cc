#include "core/text/utf8.h"

#include <cstdint>
#include <cstring>

namespace kz {

bool repair_utf8(std::string_view text, std::string& out) {
  const auto* p = reinterpret_cast<const uint8_t*>(text.data());
  const size_t n = text.size();
  size_t i = 0;
  size_t good_from = 0;
  bool broken = false;
  const auto bad = [&](size_t length) {
    if (!broken) {
      out.clear();
      broken = true;
    }
    out.append(text.substr(good_from, i - good_from));
    out += "\xEF\xBF\xBD";
    i += length;
    good_from = i;
  };
  const auto continues = [&](size_t at) { return at < n && (p[at] & 0xC0) == 0x80; };
  while (i < n) {
    // Fast path: skip eight ASCII bytes at a time.
    while (i + 8 <= n) {
      uint64_t word;
      std::memcpy(&word, p + i, 8);
      if ((word & 0x8080808080808080ULL) != 0) break;
      i += 8;
    }
    if (i >= n) break;
    const uint8_t c = p[i];
    if (c < 0x80) {
      ++i;
    } else if (c >= 0xC2 && c <= 0xDF) {
      continues(i + 1) ? void(i += 2) : bad(1);
    } else if (c >= 0xE0 && c <= 0xEF) {
      const uint8_t low = c == 0xE0 ? 0xA0 : 0x80;
      const bool surrogate = c == 0xED && i + 1 < n && p[i + 1] > 0x9F;
      if (!continues(i + 1) || p[i + 1] < low) {
        bad(1);
      } else if (!continues(i + 2)) {
        bad(2);
      } else {
        surrogate ? bad(3) : void(i += 3);
      }
    } else if (c >= 0xF0 && c <= 0xF4) {
      const uint8_t low = c == 0xF0 ? 0x90 : 0x80;
      const uint8_t high = c == 0xF4 ? 0x8F : 0xBF;
      if (!continues(i + 1) || p[i + 1] < low || p[i + 1] > high) {
        bad(1);
      } else if (!continues(i + 2)) {
        bad(2);
      } else {
        continues(i + 3) ? void(i += 4) : bad(3);
      }
    } else {
      bad(1);
    }
  }
  if (broken) out.append(text.substr(good_from));
  return broken;
}

std::string valid_utf8(std::string text) {
  std::string repaired;
  if (repair_utf8(text, repaired)) return repaired;
  return text;
}

size_t utf8_sequence_size(std::string_view s) {
  const auto at = [&](size_t i) { return static_cast<uint8_t>(s[i]); };
  const auto tail = [&](size_t n) {
    if (s.size() < n) return false;
    for (size_t i = 1; i < n; ++i) {
      if ((at(i) & 0xc0) != 0x80) return false;
    }
    return true;
  };
  const uint8_t b = at(0);
  if (b < 0x80) return 1;
  if (b >= 0xc2 && b <= 0xdf) return tail(2) ? 2 : 0;
  if (b >= 0xe0 && b <= 0xef) {
    if (!tail(3) || (b == 0xe0 && at(1) < 0xa0) || (b == 0xed && at(1) > 0x9f)) return 0;
    return 3;
  }
  if (b >= 0xf0 && b <= 0xf4) {
    if (!tail(4) || (b == 0xf0 && at(1) < 0x90) || (b == 0xf4 && at(1) > 0x8f)) return 0;
    return 4;
  }
  return 0;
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
