#include "cmd/kafka/common/java_text.h"

#include <charconv>
#include <cstdio>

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
  int32_t value = 0;
  const char* first = text.c_str() + (text.size() > 1 && text[0] == '+' ? 1 : 0);
  const char* last = text.c_str() + text.size();
  const auto [end, bad] = std::from_chars(first, last, value);
  if (bad != std::errc{} || end != last) {
    return std::unexpected(ToolError("java.lang.NumberFormatException", "For input string: \"" + text + "\"",
                                     "a whole number from -2147483648 to 2147483647 is needed"));
  }
  return value;
}

std::expected<std::vector<int32_t>, ToolError> java_ints(const std::string& text) {
  std::vector<int32_t> out;
  for (const std::string& part : java_split(text)) {
    const auto value = java_int(part);
    if (!value) return std::unexpected(value.error());
    out.push_back(*value);
  }
  return out;
}

ToolError illegal_argument(std::string message, std::string hint_text) {
  return {"java.lang.IllegalArgumentException", std::move(message), std::move(hint_text)};
}

ToolError admin_operation(std::string message, std::string hint_text) {
  return {"kafka.admin.AdminOperationException", std::move(message), std::move(hint_text)};
}

ToolError admin_command_failed(std::string message, std::string hint_text) {
  return {"kafka.common.AdminCommandFailedException", std::move(message), std::move(hint_text)};
}

ToolError caused_by(ToolError error, const ToolError& cause) {
  error.trace += "Caused by: " + cause.to_string() + "\n" + cause.trace;
  if (error.hint.empty()) error.hint = cause.hint;
  return error;
}

ToolError execution_exception(const ToolError& cause) {
  return caused_by({"java.util.concurrent.ExecutionException", cause.to_string()}, cause);
}

void put_stack_trace(Output& out, const ToolError& error) {
  out.line(error.to_string());
  out.line(error.trace);
}

void print_thrown(const ToolError& error) {
  std::fprintf(stderr, "%s\n%s", error.to_string().c_str(), error.trace.c_str());
}

}  // namespace kz::cmd
