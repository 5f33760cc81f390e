#include "cmd/kafka_client/plain_error.h"

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <utility>

namespace kz::cmd {
namespace {

bool is_exception(std::string_view word) {
  return word.find('.') != std::string_view::npos && word.find(' ') == std::string_view::npos &&
         (word.ends_with("Exception") || word.ends_with("Error"));
}

// Turns "java.nio.file.NoSuchFileException" into "no such file".
std::string class_name_words(std::string_view exception) {
  std::string_view name = exception.substr(exception.rfind('.') + 1);
  for (const std::string_view end : {"Exception", "Error"}) {
    if (name.ends_with(end) && name.size() > end.size()) name.remove_suffix(end.size());
  }
  std::string out;
  if (name == "IO") return "I/O error";
  for (const char c : name) {
    const auto letter = static_cast<unsigned char>(c);
    if (std::isupper(letter) != 0 && !out.empty()) out += ' ';
    out += static_cast<char>(std::tolower(letter));
  }
  return out;
}

}  // namespace

std::string plain_error(std::string_view exception, std::string_view message) {
  if (message.empty()) message = std::exchange(exception, {});
  for (;;) {
    const size_t end = std::min(message.find(": "), message.size());
    if (!is_exception(message.substr(0, end))) break;
    exception = message.substr(0, end);
    message.remove_prefix(std::min(end + 2, message.size()));
  }
  if (message.find(' ') != std::string_view::npos || exception.empty()) return std::string(message);
  return class_name_words(exception) + (message.empty() ? "" : ": ") + std::string(message);
}

std::string plain_error(const ToolError& e) {
  if (e.wrapped) return plain_error(*e.wrapped);
  return e.code == ToolErrc::kUnreadableFile ? e.hint : plain_error(e.exception, e.message);
}

int report_plain_error(const Invocation& invocation, const ToolError& e) {
  std::fprintf(stderr, "kz %s: %s\n", invocation.command->name, plain_error(e).c_str());
  if (e.code != ToolErrc::kUnreadableFile && !e.hint.empty()) hint(e.hint);
  return 1;
}

int report(const Invocation& invocation, const ToolError& e) {
  return invocation.by_own_name() ? report_plain_error(invocation, e) : report(e);
}

int report_trace(const Invocation& invocation, const ToolError& e) {
  return invocation.by_own_name() ? report_plain_error(invocation, e) : report_trace(e);
}

}  // namespace kz::cmd
