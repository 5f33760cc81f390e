// Buffered standard output for tools, with detection of a closed pipe.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

namespace kz::cmd {

// Not thread-safe. After a write fails, further output is discarded and failed() returns true.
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
  // Captures all further output instead of writing it. take() returns the captured text and ends the capture.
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
  // Checks, without writing, whether the read end of the pipe is closed. If it is, failed() becomes true.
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

// Flushes standard output and returns the tool's exit status. A write error other than a closed pipe is printed, and
// turns status 0 into 1.
int finish_output(Output& out, int status);

}  // namespace kz::cmd
