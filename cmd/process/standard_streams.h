// Reads and writes standard input, output and error. They may be non-blocking, because O_NONBLOCK belongs to the open
// pipe or terminal, and another program that shares it can set the flag. These functions wait as on a blocking one.
#pragma once
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/base/failure.h"

namespace kz::cmd {

// Writes all of `text`. Returns 0, or the errno of the write that failed. Thread-safe.
int write_stream(int fd, std::string_view text);

// Makes the C streams `stdout` and `stderr` use write_stream(). They never report an error to their callers, and have
// no fileno(). On a terminal, `stderr` escapes control characters. To be called once, before threads start.
void replace_standard_streams();

// Flushes `stdout`. Returns true if any write to standard output has failed so far, and prints the cause once. A closed
// pipe is not a failure, so that `kafka-topics.sh --list | grep -q x` succeeds under `set -o pipefail`, as it does
// with Apache's tool.
bool report_lost_output();
// For a server, which drops the log lines that it cannot write: report_lost_output() then returns false.
void tolerate_lost_output();

// Reads what standard input has, and waits if it has nothing. Returns 0 at its end.
Fallible<size_t> read_standard_input(std::span<char> into);

inline constexpr size_t kAnswerBytesMax = 64 << 10;
// Returns the next line of standard input without its LF, CRLF or CR, or nullopt at the end of the input. A byte order
// mark before the first line is dropped. Fails as soon as a line exceeds `bytes_max`. It reads ahead. Not thread-safe.
Fallible<std::optional<std::string>> read_input_line(size_t bytes_max);
// Reads the answer to a question. If there is none, returns nullopt, and prints the cause unless the input has ended.
std::optional<std::string> read_answer();

}  // namespace kz::cmd
