#include "core/jmx/pattern.h"

#include <re2/re2.h>

#include <algorithm>

#include "core/base/result.h"
#include "core/text/java_regex_syntax.h"
#include "core/text/number.h"
#include "core/text/unicode.h"

namespace kz::jmx {

Fallible<Pattern> Pattern::compile(const std::string& text) {
  // As in JmxCollector. The first .* is greedy, which decides what the groups capture.
  const std::string whole = "^.*(?:" + text + ").*";
  KZ_TRY(std::u32string translated, translate_java_regex(whole));
  // The translation of $ has a lookahead for a final line break, which RE2 lacks and the texts do not need.
  static const std::u32string kEnd = translate_java_regex("$").value();
  for (size_t at = 0; (at = translated.find(kEnd, at)) != std::u32string::npos;)
    translated.replace(at, kEnd.size(), U"\\z");
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(2 << 20);
  Pattern out;
  out.fast_ = std::make_shared<const re2::RE2>(encode_utf8(translated), options);
  if (out.fast_->ok() && out.fast_->NamedCapturingGroups().empty()) return out;
  out.fast_.reset();
  KZ_TRY(out.general_, JavaRegex::compile(whole));
  return out;
}

bool Pattern::matches(const std::string& text) const {
  return fast_ ? re2::RE2::FullMatch(text, *fast_) : general_->matches(text);
}

Groups::Groups(const Pattern& pattern, const std::string& text) : pattern_(pattern), text_(text) {
  if (!pattern.fast_) return;
  const int count = pattern.fast_->NumberOfCapturingGroups() + 1;
  std::vector<re2::StringPiece> found(static_cast<size_t>(count));
  pattern.fast_->Match(text, 0, text.size(), re2::RE2::ANCHOR_BOTH, found.data(), count);
  for (const re2::StringPiece& group : found) groups_.emplace_back(group.data(), group.size());
}

std::string Groups::expand(const std::string& replacement) {
  if (!pattern_.fast_) {
    used_end_ = text_.size();
    return pattern_.general_->replace(text_, replacement).value_or("");
  }
  std::string out;
  for (std::string_view rest = replacement; !rest.empty(); rest.remove_prefix(1)) {
    // A reference has as many digits as still give the number of a group.
    std::optional<std::string_view> group;
    size_t digits = 0;
    while (rest.starts_with('$') && digits + 1 < rest.size()) {
      const auto number = parse_integer<uint32_t>(rest.substr(1, digits + 1));
      if (!number || *number >= groups_.size()) break;
      group = groups_[*number];
      ++digits;
    }
    rest.remove_prefix(rest.starts_with('\\') && rest.size() > 1 ? 1 : digits);
    out += group.value_or(rest.substr(0, 1));
    if (group && group->data() != nullptr) {
      used_end_ = std::max(used_end_, static_cast<size_t>(group->data() - text_.data()) + group->size());
    }
  }
  return out;
}

}  // namespace kz::jmx
