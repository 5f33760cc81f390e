#include "core/zk/protocol/path.h"

#include <cstdint>

#include "core/text/utf8.h"

namespace kz::zk {
namespace {

// Decodes the code point at `i` and advances `i`. Returns 0xfffd, which paths may not contain, for invalid UTF-8.
uint32_t next_char(std::string_view s, size_t& i) {
  const auto first = static_cast<uint8_t>(s[i++]);
  if (first < 0x80) return first;

  const size_t size = utf8_sequence_size(s.substr(i - 1));
  if (size == 0) return 0xfffd;
  uint32_t c = first & (0x7fu >> size);
  for (size_t k = 1; k < size; ++k) c = (c << 6) | (static_cast<uint8_t>(s[i++]) & 0x3fu);
  return c;
}

// Apache checks UTF-16 units, so code points above U+FFFF are forbidden too: their surrogates are in a forbidden range.
bool forbidden(uint32_t c) {
  return c <= 0x1f || (c >= 0x7f && c <= 0x9f) || (c >= 0xd800 && c <= 0xf8ff) || c >= 0xfff0;
}

}  // namespace

std::string_view path_problem(std::string_view path) {
  if (path.empty()) return "Path length must be > 0";
  if (path[0] != '/') return "Path must start with / character";
  if (path.size() == 1) return {};
  if (path.back() == '/') return "Path must not end with / character";
  size_t part = 1;  // where the current part starts
  for (size_t i = 1; i < path.size();) {
    const size_t at = i;
    const uint32_t c = next_char(path, i);
    if (c == 0) return "null character not allowed";
    if (c == '/' && at == part) return "empty node name specified";
    if (c == '/') part = i;
    if (c == '/' || i == path.size()) {
      const std::string_view name = path.substr(c == '/' ? path.rfind('/', at - 1) + 1 : part, std::string_view::npos);
      const std::string_view whole = c == '/' ? name.substr(0, name.find('/')) : name;
      if (whole == "." || whole == "..") return "relative paths not allowed";
    }
    if (forbidden(c)) return "invalid character";
  }
  return {};
}

bool special_path(std::string_view path) {
  return path.empty() || path == "/" || path == "/zookeeper" || path == kQuotaPrefix || path == kConfigNode;
}

}  // namespace kz::zk
