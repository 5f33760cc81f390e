#include "cmd/kafka/common/plain_error.h"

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

// "no such file" of "java.nio.file.NoSuchFileException".
std::string words_of(std::string_view exception) {
  std::string_view name = exception.substr(exception.rfind('.') + 1);
  for (const std::string_view end : {"Exception", "Error"}) {
    if (name.ends_with(end) && name.size() > end.size()) name.remove_suffix(end.size());
  }
  std::string out;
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
  return words_of(exception) + (message.empty() ? "" : ": ") + std::string(message);
}

int tell_plainly(const Invocation& invocation, std::string_view exception, std::string_view message,
                 std::string_view hint_text) {
  const bool name_alone = !message.empty() && message.find(' ') == std::string_view::npos;
  const bool same = name_alone && hint_text.starts_with("there is no") && hint_text.ends_with(message);
  std::fprintf(stderr, "kz %s: %s\n", invocation.command->name,
               same ? std::string(hint_text).c_str() : plain_error(exception, message).c_str());
  if (!same && !hint_text.empty()) hint(hint_text);
  return 1;
}

int tell_plainly(const Invocation& invocation, const JavaException& e) {
  // This one tells only which client could not be made.
  const bool of_client = e.exception == "org.apache.kafka.common.KafkaException" && !e.cause.empty();
  return tell_plainly(invocation, e.exception, of_client ? e.cause.substr(0, e.cause.find('\n')) : e.message, e.hint);
}

int report(const Invocation& invocation, const JavaException& e) {
  return invocation.by_own_name() ? tell_plainly(invocation, e) : report(e);
}

int report_trace(const Invocation& invocation, const JavaException& e) {
  return invocation.by_own_name() ? tell_plainly(invocation, e) : report_trace(e);
}

}  // namespace kz::cmd
