#include "core/zk/protocol/path.h"

#include <cstdint>

#include "core/text/utf8.h"

namespace kz::zk {
namespace {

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
    const auto [c, bytes] = first_code_point(path.substr(i));  // U+FFFD, for invalid UTF-8, is forbidden
    i += bytes;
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
