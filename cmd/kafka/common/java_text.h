// Values read and errors worded as Java and Scala do, where people and scripts see the difference.
#pragma once
#include <algorithm>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/kafka/common/tool.h"
#include "core/base/topic_partition.h"
#include "core/text/utf8.h"

namespace kz::cmd {

// String.split(","): empty parts at the end do not count.
std::vector<std::string> java_split(const std::string& text);
// Integer.parseInt.
std::expected<int32_t, ToolError> java_int(const std::string& text);
// "0,1,3" split as above.
std::expected<std::vector<int32_t>, ToolError> java_ints(const std::string& text);

inline std::string java_string(const std::string& value) { return value; }
inline std::string java_string(const TopicPartition& value) { return value.text(); }
inline std::string java_string(int64_t value) { return std::to_string(value); }
// mkString.
template <class List>
std::string joined(const List& list, std::string_view separator) {
  std::string out;
  bool first = true;
  for (const auto& item : list) {
    if (!first) out += separator;
    first = false;
    out += java_string(item);
  }
  return out;
}
// What there is more than once, in order.
template <class T>
std::vector<T> duplicates(std::vector<T> list) {
  std::sort(list.begin(), list.end());
  std::vector<T> out;
  for (size_t i = 1; i < list.size(); ++i) {
    if (list[i] == list[i - 1] && (out.empty() || out.back() != list[i])) out.push_back(list[i]);
  }
  return out;
}

ToolError illegal_argument(std::string message, std::string hint_text = {});
ToolError admin_operation(std::string message, std::string hint_text = {});       // AdminOperationException
ToolError admin_command_failed(std::string message, std::string hint_text = {});  // AdminCommandFailedException
ToolError caused_by(ToolError error, const ToolError& cause);
// Appends "%-20s", and a space behind it.
inline void put_cell(std::string& line, std::string_view text, size_t width) {
  const size_t length = utf16_length(text);
  line += text;
  line.append(length < width ? width - length + 1 : 1, ' ');
}

// What Future.get() throws for a call that failed.
ToolError execution_exception(const ToolError& cause);
// Utils.stackTrace() without the frames, and the empty line behind it, on standard output.
void put_stack_trace(Output& out, const ToolError& error);
// Throwable.printStackTrace(), on standard error and without the frames.
void print_thrown(const ToolError& error);

}  // namespace kz::cmd
