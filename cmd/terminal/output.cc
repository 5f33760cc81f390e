#include "cmd/terminal/output.h"

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

#include "core/text/escape.h"

namespace kz::cmd {

Output::Output(int fd, size_t capacity) : fd_(fd), terminal_(isatty(fd) == 1), capacity_(capacity) {
  buffer_.reserve(capacity);
}

void Output::put_escaped(std::string_view text) { put_verbatim(escape_controls(text)); }

void Output::flush() {
  if (buffer_.empty() || held_) return;
  write_all(buffer_);
  buffer_.clear();
}

bool Output::reader_gone() {
  pollfd p = {.fd = fd_, .events = 0, .revents = 0};
  if (!failed() && ::poll(&p, 1, 0) == 1 && (p.revents & (POLLERR | POLLNVAL)) != 0) error_ = EPIPE;
  return failed();
}

void Output::write_all(std::string_view text) {
  while (!text.empty() && !failed()) {
    const ssize_t n = ::write(fd_, text.data(), text.size());
    if (n < 0) {
      if (errno == EINTR) continue;
      error_ = errno;
      return;
    }
    text.remove_prefix(static_cast<size_t>(n));
  }
}

int finish_output(Output& out, int status) {
  out.flush();
  if (!out.failed() || out.error() == EPIPE) return status;
  std::fprintf(stderr, "kz: cannot write to standard output: %s\n", std::strerror(out.error()));
  return status == 0 ? 1 : status;
}

// Error messages contain client-chosen names and are printed in many places, so the escaping is done in the stream
// itself. glibc allows the standard streams to be replaced.
void escape_stderr_on_terminal() {
  if (isatty(STDERR_FILENO) == 0) return;
  cookie_io_functions_t functions{};
  functions.write = [](void*, const char* data, size_t size) {
    Output(STDERR_FILENO, 0).put({data, size});
    return static_cast<ssize_t>(size);
  };
  FILE* const escaping = fopencookie(nullptr, "w", functions);
  if (escaping == nullptr) return;
  std::setvbuf(escaping, nullptr, _IONBF, 0);
  stderr = escaping;
}

}  // namespace kz::cmd
