#include "cmd/process/standard_streams.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "cmd/process/end_signal.h"
#include "core/text/byte_order_mark.h"
#include "core/text/escape.h"

namespace kz::cmd {
namespace {

std::atomic<int> g_output_errno = 0;
std::atomic<bool> g_output_error_reported = false, g_output_may_be_lost = false;

void wait_for_stream(int fd, short event) {
  pollfd stream{.fd = fd, .events = event, .revents = 0};
  ::poll(&stream, 1, -1);  // the next read or write reports an error
}

// glibc allows the standard streams to be replaced.
void replace_stream(FILE*& stream, cookie_write_function_t* write, int buffering) {
  FILE* const replacement = ::fopencookie(nullptr, "w", {.write = write});
  if (replacement == nullptr) return;
  std::setvbuf(replacement, nullptr, buffering, 0);
  stream = replacement;
}

template <int kFd>
ssize_t write_verbatim(void*, const char* data, size_t size) {
  write_stream(kFd, {data, size});
  return static_cast<ssize_t>(size);
}

// Error messages contain client-chosen names and are printed in many places, so the stream itself escapes them.
ssize_t write_escaped_error(void*, const char* data, size_t size) {
  write_stream(STDERR_FILENO, escape_controls({data, size}));
  return static_cast<ssize_t>(size);
}

class InputLines {
 public:
  Fallible<std::optional<std::string>> next(size_t bytes_max) {
    std::string line;
    while (true) {
      if (unread_.empty()) {
        KZ_TRY(const size_t size, read_standard_input(buffer_));
        if (size == 0 && line.empty()) return std::nullopt;
        if (size == 0) break;
        unread_ = {buffer_.data(), size};
      }
      if (std::exchange(after_return_, false) && unread_.starts_with('\n')) unread_.remove_prefix(1);
      const size_t end = std::min(unread_.find_first_of("\r\n"), unread_.size());
      line += unread_.substr(0, end);
      unread_.remove_prefix(end);
      if (line.size() > bytes_max)
        return failure(fmt::format("line {} of standard input is longer than {} bytes", count_ + 1, bytes_max));
      if (unread_.empty()) continue;
      after_return_ = unread_[0] == '\r';
      unread_.remove_prefix(1);
      break;
    }
    if (++count_ == 1) line = std::string(without_byte_order_mark(line));
    return line;
  }

 private:
  std::array<char, 4096> buffer_{};
  std::string_view unread_;
  bool after_return_ = false;
  size_t count_ = 0;
};

}  // namespace

int write_stream(int fd, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(fd, text.data(), text.size());
    const int error = errno;
    if (written >= 0) {
      text.remove_prefix(static_cast<size_t>(written));
    } else if (error == EAGAIN) {
      wait_for_stream(fd, POLLOUT);
    } else if (error != EINTR) {
      if (fd == STDOUT_FILENO && error != EPIPE) g_output_errno = error;
      return error;
    }
  }
  return 0;
}

void replace_standard_streams() {
  replace_stream(stdout, write_verbatim<STDOUT_FILENO>, ::isatty(STDOUT_FILENO) == 1 ? _IOLBF : _IOFBF);
  cookie_write_function_t* const verbatim = write_verbatim<STDERR_FILENO>;
  replace_stream(stderr, ::isatty(STDERR_FILENO) == 1 ? &write_escaped_error : verbatim, _IONBF);
}

bool report_lost_output() {
  std::fflush(stdout);
  if (g_output_errno == 0 || g_output_may_be_lost) return false;
  if (!g_output_error_reported.exchange(true))
    std::fprintf(stderr, "kz: cannot write to standard output: %s\n", std::strerror(g_output_errno));
  return true;
}

void tolerate_lost_output() { g_output_may_be_lost = true; }

Fallible<size_t> read_standard_input(std::span<char> into) {
  while (true) {
    const ssize_t size = ::read(STDIN_FILENO, into.data(), into.size());
    if (size >= 0) return static_cast<size_t>(size);
    const int error = errno;
    if (error != EAGAIN && error != EINTR)
      return failure(fmt::format("cannot read standard input: {}", std::strerror(error)));
    if (end_signal() != 0) return 0;
    wait_for_stream(STDIN_FILENO, POLLIN);
  }
}

Fallible<std::optional<std::string>> read_input_line(size_t bytes_max) {
  static InputLines lines;
  return lines.next(bytes_max);
}

std::optional<std::string> read_answer() {
  auto line = read_input_line(kAnswerBytesMax);
  if (line) return std::move(*line);
  fmt::print(stderr, "kz: {}\n", line.error());
  return std::nullopt;
}

}  // namespace kz::cmd
