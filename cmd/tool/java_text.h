// Parsing and formatting that match Java and Scala, for output and error messages that must equal those of Apache's
// tools.
#pragma once
#include <algorithm>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/tool/tool.h"
#include "core/base/topic_partition.h"
#include "core/text/utf8.h"

namespace kz::cmd {

// Like String.split(","): trailing empty parts are dropped.
std::vector<std::string> java_split(const std::string& text);
// Like Integer.parseInt().
std::expected<int32_t, ToolError> java_int(const std::string& text);
// Parses a comma-separated list such as "0,1,3" with java_split() and java_int().
std::expected<std::vector<int32_t>, ToolError> java_ints(const std::string& text);

// Returns the values that occur more than once, sorted.
template <class T>
std::vector<T> duplicates(std::vector<T> list) {
  std::sort(list.begin(), list.end());
  std::vector<T> out;
  for (size_t i = 1; i < list.size(); ++i) {
    if (list[i] == list[i - 1] && (out.empty() || out.back() != list[i])) out.push_back(list[i]);
  }
  return out;
}

// The width of a cell in one of Apache's tables: String.length() under Apache's script names, and otherwise the columns
// that it takes on a terminal.
size_t cell_width(std::string_view text);
// Returns `text` left-aligned in `width` columns, like "%-20s".
std::string padded_cell(std::string_view text, size_t width);
// Appends the padded cell and a space.
void put_cell(std::string& line, std::string_view text, size_t width);

// Like ToolsUtils.prettyPrintTable(): each cell is padded to the width of its column and followed by a tab.
void put_java_table(Output& out, const std::vector<std::string>& headers,
                    const std::vector<std::vector<std::string>>& rows);

// Prints Utils.stackTrace() without the frames, followed by an empty line, to standard output.
void put_stack_trace(Output& out, const ToolError& error);
// Prints Throwable.printStackTrace() without the frames to standard error.
void print_stack_trace(const ToolError& error);

}  // namespace kz::cmd
