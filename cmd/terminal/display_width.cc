#include "cmd/terminal/display_width.h"

#include <locale.h>
#include <wchar.h>

#include <algorithm>

#include "core/text/unicode.h"

namespace kz::cmd {

size_t display_width(std::string_view text) {
  if (std::ranges::all_of(text, [](char c) { return (c & 0x80) == 0; })) return text.size();
  // Null on a system without that locale. uselocale() then changes nothing.
  static const locale_t kUtf8 = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  const locale_t previous = ::uselocale(kUtf8);
  size_t width = 0;
  for (const char32_t code : decode_utf8(text)) {
    const int columns = ::wcwidth(static_cast<wchar_t>(code));
    width += columns < 0 ? 1 : static_cast<size_t>(columns);
  }
  ::uselocale(previous);
  return width;
}

}  // namespace kz::cmd
