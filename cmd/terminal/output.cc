#include "cmd/terminal/output.h"

#include <poll.h>
#include <unistd.h>

#include <cerrno>

#include "cmd/process/standard_streams.h"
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
  if (!failed()) error_ = write_stream(fd_, text);
}

int finish_output(Output& out, int status) {
  out.flush();
  return report_lost_output() && status == 0 ? 1 : status;
}

}  // namespace kz::cmd
