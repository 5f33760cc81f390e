// The pattern of a rule. A scrape may test millions of texts, so RE2 runs the pattern if it can. JavaRegex runs the
// others, such as those with lookahead.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/text/java_regex.h"

namespace re2 {
class RE2;
}

namespace kz::jmx {

// Immutable.
class Pattern {
 public:
  // `text` has Java's syntax, and may match anywhere. The error does not repeat the pattern.
  static Fallible<Pattern> compile(const std::string& text);
  bool matches(const std::string& text) const;

 private:
  friend class Groups;
  std::shared_ptr<const re2::RE2> fast_;
  std::optional<JavaRegex> general_;  // set if fast_ is null
};

// What the groups of a pattern have captured. The pattern matches the text, and both outlive the object.
class Groups {
 public:
  Groups(const Pattern& pattern, const std::string& text);
  // Replaces the references to groups, as JavaRegex::replace() does.
  std::string expand(const std::string& replacement);
  // The results of expand() so far have no part of the text from this position on.
  size_t used_end() const { return used_end_; }

 private:
  const Pattern& pattern_;
  const std::string& text_;
  std::vector<std::string_view> groups_;
  size_t used_end_ = 0;
};

}  // namespace kz::jmx
