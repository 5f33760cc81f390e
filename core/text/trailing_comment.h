// Detects a comment after a value in a properties file. The format has no trailing comments: Properties.load treats "#"
// and the rest of the line as part of the value. Some tutorials show such lines anyway. Pure functions.
#pragma once
#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

#include "core/text/text.h"

namespace kz {

// Views into the text that was split.
struct TrailingComment {
  std::string_view value;  // the text before the comment, trimmed
  bool after_space;        // white space precedes it: a comment is likely even where "#" is legal in the value
};

// Splits at the first "#", or at "//" after white space. Null if there is neither.
inline std::optional<TrailingComment> find_trailing_comment(std::string_view text) {
  const size_t at = std::min({text.find('#'), text.find(" //"), text.find("\t//")});
  if (at == std::string_view::npos) return std::nullopt;
  const std::string_view before = text.substr(0, at);
  const bool after_space = text[at] != '#' || before.empty() || before.ends_with(' ') || before.ends_with('\t');
  return TrailingComment{trim(before), after_space};
}

// The cause and the remedy, to follow "FILE:LINE: KEY=VALUE: ".
inline constexpr std::string_view kTrailingCommentMessage =
    "the comment is read as part of the value; move it to a line of its own";
// The same for a path that does not exist. A path that exists is accepted: it may hold data.
inline constexpr std::string_view kTrailingCommentInPathMessage =
    "the comment is read as part of the path; move it to a line of its own (a path with '#' is used only if it exists)";

}  // namespace kz
