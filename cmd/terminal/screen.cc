#include "cmd/terminal/screen.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>

#include "cmd/terminal/display_width.h"
#include "core/text/utf8.h"

namespace kz::cmd {
namespace {

constexpr std::string_view kHome = "\x1b[H", kClearLine = "\x1b[K", kClearBelow = "\x1b[J", kResetColor = "\x1b[0m";

std::string truncate_line(std::string_view line, size_t columns) {
  std::string out;
  size_t width = 0;
  bool colored = false;
  for (size_t i = 0; i < line.size(); ++i) {
    if (line[i] == '\x1b') {
      const size_t end = std::min(line.find('m', i), line.size() - 1);
      out += line.substr(i, end - i + 1);
      colored = true;
      i = end;
      continue;
    }
    const std::string_view character = line.substr(i, std::max<size_t>(first_code_point(line.substr(i)).bytes, 1));
    width += display_width(character);
    if (width > columns) break;
    out += character;
    i += character.size() - 1;
  }
  if (width > columns && colored) out += kResetColor;
  return out;
}

}  // namespace

WindowSize window_size() {
  winsize size{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_row == 0 || size.ws_col == 0) return {};
  return {size.ws_row, size.ws_col};
}

std::string screen_text(std::string_view text, WindowSize window) {
  const auto total = static_cast<size_t>(std::count(text.begin(), text.end(), '\n'));
  // Reserve the last line for the cursor.
  const size_t lines_max = std::max<size_t>(window.lines, 3) - 1;
  const size_t shown = total <= lines_max ? total : lines_max - 1;
  std::string out(kHome);
  for (size_t i = 0; i < shown; ++i) {
    const size_t end = text.find('\n');
    out += std::string(kClearLine) + truncate_line(text.substr(0, end), window.columns) + "\n";
    text.remove_prefix(end + 1);
  }
  if (shown < total) out += std::string(kClearLine) + "... " + std::to_string(total - shown) + " more lines\n";
  return out + std::string(kClearBelow);
}

}  // namespace kz::cmd
