// The only file that includes Boost.Regex.
#include "core/text/java_regex.h"

#include <boost/regex.hpp>
#include <utility>

#include "core/text/java_regex_syntax.h"
#include "core/text/number.h"
#include "core/text/unicode.h"

namespace kz {
namespace {

static_assert(sizeof(wchar_t) == sizeof(char32_t), "Boost.Regex matches code points as wchar_t");

std::wstring wide(std::u32string_view text) { return {text.begin(), text.end()}; }
std::wstring wide(std::string_view text) { return wide(decode_utf8(text)); }
std::string narrow(std::wstring::const_iterator from, std::wstring::const_iterator to) {
  return encode_utf8(std::u32string(from, to));
}

// Expands the group references in `replacement` for one match.
std::string expand_groups(std::string_view replacement, const boost::wsmatch& found) {
  std::string out;
  const auto append = [&out](const boost::wssub_match& group) {
    if (group.matched) out += narrow(group.first, group.second);
  };
  for (size_t i = 0; i < replacement.size(); ++i) {
    const char c = replacement[i];
    if (c == '\\' && i + 1 < replacement.size()) {
      out += replacement[++i];
      continue;
    }
    if (const size_t end = replacement.find('}', i);
        replacement.substr(i).starts_with("${") && end != replacement.npos) {
      append(found[wide(replacement.substr(i + 2, end - i - 2))]);
      i = end;
      continue;
    }
    // Consume digits as long as they form a valid group number.
    size_t group = 0, digits = 0;
    while (c == '$' && i + 1 + digits < replacement.size()) {
      const auto longer = parse_integer<uint32_t>(replacement.substr(i + 1, digits + 1));
      if (!longer || *longer >= found.size()) break;
      group = *longer;
      ++digits;
    }
    if (digits == 0) {
      out += c;
    } else {
      append(found[static_cast<int>(group)]);
      i += digits;
    }
  }
  return out;
}

// Calls `visit` for each match, as repeated calls of Matcher.find: after an empty match the search moves on by one.
template <class Visit>
void each_match(const std::wstring& text, const boost::wregex& regex, Visit visit) {
  boost::wsmatch found;
  for (auto from = text.begin();
       boost::regex_search(from, text.end(), found, regex, boost::match_default, text.begin());) {
    visit(found);
    from = found[0].second;
    if (found[0].first != from) continue;
    if (from == text.end()) return;
    ++from;
  }
}

}  // namespace

struct JavaRegex::Impl {
  boost::wregex regex;
};

Fallible<JavaRegex> JavaRegex::compile(const std::string& text) {
  KZ_TRY(const auto translated, translate_java_regex(text));
  try {
    constexpr auto kSyntax = boost::regex::perl | boost::regex::no_mod_m | boost::regex::no_mod_s;
    return JavaRegex(std::make_shared<const Impl>(Impl{boost::wregex(wide(translated), kSyntax)}));
  } catch (const boost::regex_error& e) {
    std::string why = e.what();
    return failure(why.substr(0, why.find("  The error occurred")));
  }
}

bool JavaRegex::matches(const std::string& text) const {
  try {
    return boost::regex_match(wide(text), impl_->regex);
  } catch (const std::exception&) {  // Boost hit its complexity limit (exponential backtracking)
    return false;
  }
}

std::optional<std::string> JavaRegex::replace(const std::string& text, const std::string& replacement) const {
  return matches(text) ? substitute(text, replacement, true) : std::nullopt;
}

std::optional<std::string> JavaRegex::substitute(const std::string& text, const std::string& replacement,
                                                 bool all) const {
  bool first = true;
  const std::wstring whole = wide(text);
  auto from = whole.begin();
  std::string out;
  try {
    each_match(whole, impl_->regex, [&](const boost::wsmatch& found) {
      if (!std::exchange(first, false) && !all) return;
      out += narrow(from, found[0].first) + expand_groups(replacement, found);
      from = found[0].second;
    });
  } catch (const std::exception&) {  // complexity limit
    return std::nullopt;
  }
  return out + narrow(from, whole.end());
}

std::vector<std::string_view> JavaRegex::split(std::string_view text) const {
  const std::wstring whole = wide(text);
  std::vector<std::string_view> parts;
  std::string_view rest = text;
  auto from = whole.begin();
  try {
    each_match(whole, impl_->regex, [&](const boost::wsmatch& found) {
      if (found[0].second == whole.begin()) return;  // an empty match at the start does not split
      parts.push_back(rest.substr(0, narrow(from, found[0].first).size()));
      rest.remove_prefix(parts.back().size() + narrow(found[0].first, found[0].second).size());
      from = found[0].second;
    });
  } catch (const std::exception&) {  // complexity limit: the remainder becomes the last part
  }
  if (parts.empty()) return {text};
  parts.push_back(rest);
  while (!parts.empty() && parts.back().empty()) parts.pop_back();
  return parts;
}

}  // namespace kz
