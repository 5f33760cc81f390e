// Captures the text that a function writes to an Output.
#pragma once
#include <doctest/doctest.h>
#include <unistd.h>

#include <string>

#include "cmd/terminal/output.h"

namespace kz::cmd {

template <class F>
std::string printed(F&& fn) {
  int fds[2];
  REQUIRE(pipe(fds) == 0);
  {
    Output out(fds[1]);
    fn(out);
  }
  close(fds[1]);
  std::string text(65536, '\0');
  const ssize_t n = read(fds[0], text.data(), text.size());
  close(fds[0]);
  text.resize(n > 0 ? static_cast<size_t>(n) : 0);
  return text;
}

}  // namespace kz::cmd
