// What --watch shows on a terminal: the newest look, in the window as it is.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>

namespace kz::cmd {

struct WindowSize {
  size_t lines = 24;
  size_t columns = 80;
};
// Of standard output's terminal.
WindowSize window_size();

// From the upper left corner on, over what was there: lines are cut at the edge (colours take no room), and what is
// below the window is counted in its last line. Pure.
std::string screen_text(std::string_view text, WindowSize window);

}  // namespace kz::cmd
