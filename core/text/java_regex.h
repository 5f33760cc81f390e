// JavaRegex: regular expressions of options and configurations as java.util.regex reads them, over UTF-8 text. The
// engine is Boost.Regex; core/text/java_regex_syntax.h translates the pattern and rejects what Boost would misread.
#pragma once
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kz {

class JavaRegex {
 public:
  // Error: what is wrong, without the expression.
  static std::expected<JavaRegex, std::string> compile(const std::string& text);
  // The whole text, as Matcher.matches.
  bool matches(const std::string& text) const;
  // If the whole text matches: with the groups put into the replacement, as String.replaceAll. $1 and ${name} are
  // groups; a $ of a group that is not there, and what follows a backslash, stand for themselves.
  std::optional<std::string> replace(const std::string& text, const std::string& replacement) const;
  // What stands between the matches, as Pattern.split: empty parts at the end are left out. Views into text.
  std::vector<std::string_view> split(std::string_view text) const;

 private:
  struct Impl;
  explicit JavaRegex(std::shared_ptr<const Impl> impl) : impl_(std::move(impl)) {}
  std::shared_ptr<const Impl> impl_;
};

}  // namespace kz
