#include "core/text/properties.h"

#include <algorithm>
#include <cstdint>
#include <set>

#include "core/text/number.h"
#include "core/text/unicode.h"

namespace kz {
namespace {

constexpr size_t kSettingsMax = 10000, kSettingBytesMax = 1 << 20;

bool blank(char c) { return c == ' ' || c == '\t' || c == '\f'; }

// Joins continued lines; white space that starts a continuation is dropped. Returns false at the end of the text.
bool next_logical_line(std::string_view text, size_t& pos, int& line, std::string& out, int& first_line) {
  while (pos < text.size()) {
    out.clear();
    first_line = line;
    bool joined = false;
    for (;;) {
      size_t end = text.find_first_of("\r\n", pos);
      if (end == std::string_view::npos) end = text.size();
      std::string_view raw = text.substr(pos, end - pos);
      pos = end;
      if (pos < text.size()) pos += text.substr(pos, 2) == "\r\n" ? 2 : 1;
      ++line;
      size_t start = 0;
      while (start < raw.size() && blank(raw[start])) ++start;
      raw.remove_prefix(start);
      if (!joined && (raw.empty() || raw[0] == '#' || raw[0] == '!')) break;
      size_t slashes = 0;
      while (slashes < raw.size() && raw[raw.size() - 1 - slashes] == '\\') ++slashes;
      const bool continued = slashes % 2 == 1;
      if (continued) raw.remove_suffix(1);
      out += raw;
      joined = true;
      if (!continued || pos >= text.size()) return true;
    }
  }
  return false;
}

Result<std::string> unescape(std::string_view in, int line) {
  std::string out;
  uint32_t high_surrogate = 0;
  size_t high_end = 0;  // size of `out` just after the high surrogate
  for (size_t i = 0; i < in.size(); ++i) {
    if (in[i] != '\\' || i + 1 == in.size()) {
      out += in[i];
      continue;
    }
    switch (const char c = in[++i]) {
      case 't':
        out += '\t';
        break;
      case 'n':
        out += '\n';
        break;
      case 'r':
        out += '\r';
        break;
      case 'f':
        out += '\f';
        break;
      case 'u': {
        const auto unit = in.size() - i > 4 ? parse_integer<uint16_t>(in.substr(i + 1, 4), 16) : std::nullopt;
        if (!unit) return fail(Errc::kMalformed, "bad \\u escape", line);
        i += 4;
        uint32_t value = *unit;
        if (value >> 10 == 0xDC00 >> 10 && high_surrogate != 0 && high_end == out.size()) {
          out.erase(out.size() - 3);
          value = 0x10000 + ((high_surrogate & 0x3FF) << 10 | (value & 0x3FF));
        }
        append_utf8(out, value);
        high_surrogate = value >> 10 == 0xD800 >> 10 ? value : 0;
        high_end = out.size();
        break;
      }
      default:
        out += c;
    }
  }
  return out;
}

}  // namespace

Result<std::vector<Property>> parse_properties(std::string_view text) {
  std::vector<Property> all;
  std::string logical;
  size_t pos = 0;
  int line = 1;
  int first = 1;
  while (next_logical_line(text, pos, line, logical, first)) {
    if (all.size() == kSettingsMax) return fail(Errc::kTooLarge, "the file has more than 10000 settings", first);
    if (logical.size() > kSettingBytesMax)
      return fail(Errc::kTooLarge, "the line is longer than the limit of 1 MiB", first);
    size_t key_end = 0;
    while (key_end < logical.size() && !blank(logical[key_end]) && logical[key_end] != '=' && logical[key_end] != ':') {
      key_end += logical[key_end] == '\\' && key_end + 1 < logical.size() ? 2 : 1;
    }
    size_t value = key_end;
    while (value < logical.size() && blank(logical[value])) ++value;
    if (value < logical.size() && (logical[value] == '=' || logical[value] == ':')) {
      ++value;
      while (value < logical.size() && blank(logical[value])) ++value;
    }
    KZ_TRY(std::string key, unescape(std::string_view(logical).substr(0, key_end), first));
    KZ_TRY(std::string val, unescape(std::string_view(logical).substr(value), first));
    all.push_back({std::move(key), std::move(val), first});
  }
  return all;
}

std::vector<Property> last_assignments(std::vector<Property> properties) {
  std::set<std::string> seen;
  std::vector<Property> out;
  for (auto it = properties.rbegin(); it != properties.rend(); ++it) {
    if (seen.insert(it->key).second) out.push_back(std::move(*it));
  }
  std::ranges::reverse(out);
  return out;
}

std::map<std::string, std::string> to_map(const std::vector<Property>& properties) {
  std::map<std::string, std::string> out;
  for (const auto& p : properties) out[p.key] = p.value;
  return out;
}

}  // namespace kz
