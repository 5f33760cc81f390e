// The number of columns that UTF-8 text takes on a terminal. Thread-safe.
#pragma once
#include <cstddef>
#include <string_view>

namespace kz::cmd {

// As wcwidth(3) counts: two columns for a CJK character or an emoji, and none for a combining mark. The user's locale
// has no effect. A character that the C library does not know takes one column.
size_t display_width(std::string_view text);

}  // namespace kz::cmd
