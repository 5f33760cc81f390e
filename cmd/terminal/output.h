// Standard output of a tool: buffered, and aware of a reader that has gone.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

namespace kz::cmd {

// Of one thread. After a failed write nothing more is written and failed() tells.
class Output {
 public:
  explicit Output(int fd = 1, size_t capacity = 64 * 1024);
  ~Output() { flush(); }
  // On a terminal, control characters are escaped (core/text/escape.h): names and records come from clients. Files and
  // pipes get the exact bytes.
  void put(std::string_view text) { terminal_ ? put_escaped(text) : put_verbatim(text); }
  // For kz's own colors and cursor movements. The caller has escaped whatever else the text contains.
  void put_verbatim(std::string_view text) {
    if (held_) {
      buffer_ += text;
      return;
    }
    if (buffer_.size() + text.size() > capacity_) flush();
    if (text.size() >= capacity_) return write_all(text);
    buffer_ += text;
  }
  void line(std::string_view text) {
    put(text);
    put("\n");
  }
  void flush();
  // Nothing is written until take(), which gives what was put meanwhile to be shown otherwise.
  void hold() {
    flush();
    held_ = true;
  }
  std::string take() {
    held_ = false;
    return std::exchange(buffer_, {});
  }
  bool failed() const { return error_ != 0; }
  int error() const { return error_; }  // errno of the write that failed
  // Whether the reader of a pipe has gone, without writing. Then failed() is true as well.
  bool reader_gone();

 private:
  void put_escaped(std::string_view text);
  void write_all(std::string_view text);
  int fd_;
  bool terminal_;
  size_t capacity_;
  std::string buffer_;
  int error_ = 0;
  bool held_ = false;
};

// The end of a tool: flushes. A reader that has seen enough is no failure, so that `kafka-topics.sh --list | grep -q x`
// holds under `set -o pipefail` as with the original; /dev/full is an error line and status 1.
int finish_output(Output& out, int status);

// If standard error is a terminal, makes the C stream `stderr` escape control characters, as Output does. To be called
// once, before threads start.
void escape_stderr_on_terminal();

}  // namespace kz::cmd
