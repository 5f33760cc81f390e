// How --watch fits its output to the terminal.
#include "cmd/terminal/screen.h"

#include <doctest/doctest.h>

namespace kz::cmd {
namespace {

TEST_CASE("output that fits overwrites the previous screen") {
  CHECK(screen_text("ab\nc\n", {24, 80}) == "\x1b[H\x1b[Kab\n\x1b[Kc\n\x1b[J");
}

TEST_CASE("lines and columns beyond the terminal size are truncated") {
  CHECK(screen_text("1\n2\n3\n4\n5\n", {4, 80}) == "\x1b[H\x1b[K1\n\x1b[K2\n\x1b[K... 3 more lines\n\x1b[J");
  CHECK(screen_text("\x1b[31mabcd\x1b[0m\n", {24, 3}) == "\x1b[H\x1b[K\x1b[31mabc\x1b[0m\n\x1b[J");
  CHECK(screen_text("\xc3\xa4\xc3\xb6x\n", {24, 2}) == "\x1b[H\x1b[K\xc3\xa4\xc3\xb6\n\x1b[J");
  CHECK(screen_text("订单服\n", {24, 5}) == "\x1b[H\x1b[K订单\n\x1b[J");
  CHECK(screen_text("ae\u0301x\n", {24, 2}) == "\x1b[H\x1b[Kae\u0301\n\x1b[J");
}

}  // namespace
}  // namespace kz::cmd
