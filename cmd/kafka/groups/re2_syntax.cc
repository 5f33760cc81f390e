#include "cmd/kafka/groups/re2_syntax.h"

#include <algorithm>

#include "core/text/java_regex.h"

namespace kz::cmd {

Fallible<void> check_re2_syntax(std::string_view pattern) {
  // Rejects Java syntax that RE2 lacks, and replaces RE2 syntax that Java lacks with a placeholder.
  std::string java;
  bool in_class = false;
  while (!pattern.empty()) {
    const auto at = [&](auto... prefixes) { return (pattern.starts_with(prefixes) || ...); };
    const auto through = [&](std::string_view end) {
      return std::min(pattern.find(end, 2), pattern.size()) + end.size();
    };
    if (!in_class && at("(?=", "(?!", "(?<=", "(?<!", "(?>")) return failure("invalid or unsupported Perl syntax");
    if (!in_class && at("*+", "++", "?+", "**")) return failure("invalid nested repetition operator");
    if (at("\\") && pattern.size() > 1 && pattern[1] >= '1' && pattern[1] <= '9')
      return failure("invalid escape sequence");
    size_t length = at("\\") ? 2 : 1;
    std::string_view replacement = pattern.substr(0, length);
    if (at("\\Q", "\\p{", "\\P{") || (in_class && at("[:"))) {
      length = through(at("\\Q") ? "\\E" : at("[:") ? ":]" : "}");
      replacement = "\\w";
    } else if (!in_class && at("(?P<")) {
      length = through(">");
      replacement = "(";
    } else if (at("[", "]")) {
      if (in_class && at("[")) replacement = "\\[";
      in_class = at("[");
    }
    java += replacement;
    pattern.remove_prefix(std::min(length, pattern.size()));
  }
  const auto regex = JavaRegex::compile(java);
  if (regex) return {};
  return failure(regex.error().text().substr(0, regex.error().text().find_last_not_of('.') + 1));
}

}  // namespace kz::cmd
