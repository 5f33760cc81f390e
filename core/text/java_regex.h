// JavaRegex: regular expressions with java.util.regex syntax, for options and configuration values in UTF-8. The engine
// is Boost.Regex. java_regex_syntax.h translates the pattern and rejects constructs that Boost would misinterpret.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"

namespace kz {

class JavaRegex {
 public:
  // The error describes the syntax problem and does not repeat the pattern.
  static Fallible<JavaRegex> compile(const std::string& text);
  // Whether the entire text matches, like Matcher.matches.
  bool matches(const std::string& text) const;
  // Like String.replaceAll, but returns nullopt unless the entire text matches. $1 and ${name} refer to groups. A
  // reference to a nonexistent group number and a character after a backslash are copied literally.
  std::optional<std::string> replace(const std::string& text, const std::string& replacement) const;
  // Like Matcher.replaceAll, or replaceFirst without `all`. Returns nullopt if the pattern is too complex for the text.
  std::optional<std::string> substitute(const std::string& text, const std::string& replacement, bool all) const;
  // Like Pattern.split: trailing empty strings are dropped. The results are views into `text`.
  std::vector<std::string_view> split(std::string_view text) const;

 private:
  struct Impl;
  explicit JavaRegex(std::shared_ptr<const Impl> impl) : impl_(std::move(impl)) {}
  std::shared_ptr<const Impl> impl_;
};

}  // namespace kz
