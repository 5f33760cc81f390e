#include "cmd/tool/java_text.h"

#include <cstdio>

#include "cmd/process/wait_policy.h"
#include "cmd/terminal/display_width.h"
#include "core/text/number.h"

namespace kz::cmd {

std::vector<std::string> java_split(const std::string& text) {
  std::vector<std::string> parts;
  size_t from = 0;
  for (size_t comma = text.find(','); comma != std::string::npos; comma = text.find(',', from)) {
    parts.push_back(text.substr(from, comma - from));
    from = comma + 1;
  }
  if (parts.empty()) return {text};
  parts.push_back(text.substr(from));
  while (!parts.empty() && parts.back().empty()) parts.pop_back();
  return parts;
}

std::expected<int32_t, ToolError> java_int(const std::string& text) {
  if (const auto value = parse_java_integer<int32_t>(text)) return *value;
  return std::unexpected(ToolError("java.lang.NumberFormatException", "For input string: \"" + text + "\"",
                                   "expected an integer from -2147483648 to 2147483647"));
}

std::expected<std::vector<int32_t>, ToolError> java_ints(const std::string& text) {
  std::vector<int32_t> out;
  for (const std::string& part : java_split(text)) {
    KZ_TRY(const auto value, java_int(part));
    out.push_back(value);
  }
  return out;
}

size_t cell_width(std::string_view text) {
  return wait_policy().apache_messages ? utf16_length(text) : display_width(text);
}

std::string padded_cell(std::string_view text, size_t width) {
  std::string cell;
  put_cell(cell, text, width);
  cell.pop_back();
  return cell;
}

void put_cell(std::string& line, std::string_view text, size_t width) {
  line += text;
  line.append(width - std::min(width, cell_width(text)) + 1, ' ');
}

void put_java_table(Output& out, const std::vector<std::string>& headers,
                    const std::vector<std::vector<std::string>>& rows) {
  std::vector<size_t> widths;
  for (const auto& h : headers) widths.push_back(cell_width(h));
  for (const auto& row : rows) {
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], cell_width(row[i]));
  }
  const auto put = [&](const std::vector<std::string>& row) {
    std::string line;
    for (size_t i = 0; i < row.size(); ++i) line += padded_cell(row[i], widths[i]) + "\t";
    out.line(line);
  };
  put(headers);
  for (const auto& row : rows) put(row);
}

void put_stack_trace(Output& out, const ToolError& error) {
  out.line(error.to_string());
  out.line(error.trace);
}

void print_stack_trace(const ToolError& error) {
  std::fprintf(stderr, "%s\n%s", error.to_string().c_str(), error.trace.c_str());
}

}  // namespace kz::cmd
