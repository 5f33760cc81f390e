#include "core/text/toml_limits.h"

#include <fmt/format.h>

#include <algorithm>

namespace kz {
namespace {

constexpr size_t kTomlKeyPartsMax = 32;

// Returns the position after the string that starts at `at`.
size_t end_of_toml_string(std::string_view text, size_t at) {
  const char mark = text[at];
  const bool multi_line = text.substr(at, 3) == std::string(3, mark);
  const std::string_view quote = text.substr(at, multi_line ? 3 : 1);
  at += quote.size();
  while (at < text.size() && !text.substr(at).starts_with(quote)) at += mark == '"' && text[at] == '\\' ? 2 : 1;
  // The content of a multi-line string may end with quotes.
  return multi_line ? text.find_first_not_of(mark, at) : at + 1;
}

}  // namespace

Fallible<void> check_toml_keys(const std::string& file, std::string_view text) {
  for (size_t at = 0, parts = 1; at < text.size();) {
    const char c = text[at];
    if (c == '=' || c == ',' || c == '\n') parts = 1;
    if (c == '.' && ++parts > kTomlKeyPartsMax) {
      return failure(fmt::format("{}:{}: a key has more than {} parts", file,
                                 1 + std::ranges::count(text.substr(0, at), '\n'), kTomlKeyPartsMax));
    }
    at = c == '#' ? text.find('\n', at) : c == '"' || c == '\'' ? end_of_toml_string(text, at) : at + 1;
  }
  return {};
}

}  // namespace kz
