// Redraws the terminal window for --watch.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>

namespace kz::cmd {

struct WindowSize {
  size_t lines = 24;
  size_t columns = 80;
};
// Returns the size of the terminal on standard output, or 24 x 80 if it is unknown.
WindowSize window_size();

// Returns the text with escape sequences that overwrite the window from its top left corner. Lines are truncated at the
// right edge, not counting color codes. If there are too many lines, the last one shows how many are hidden. Does no
// I/O.
std::string screen_text(std::string_view text, WindowSize window);

}  // namespace kz::cmd
