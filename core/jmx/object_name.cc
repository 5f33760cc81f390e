#include "core/jmx/object_name.h"

#include <fnmatch.h>

#include <algorithm>

namespace kz::jmx {
namespace {

// The length of the value at the start of `rest`. A quote that is not closed gives more than the length of `rest`.
size_t value_length(std::string_view rest) {
  if (!rest.starts_with('"')) return std::min(rest.find(','), rest.size());
  size_t at = 1;
  while (at < rest.size() && rest[at] != '"') at += rest[at] == '\\' ? 2 : 1;
  return at + 1;
}

bool matches_wildcards(const std::string& pattern, const std::string& text) {
  std::string escaped;
  for (const char c : pattern) escaped += c == '[' ? "[[]" : std::string(1, c);
  return ::fnmatch(escaped.c_str(), text.c_str(), FNM_NOESCAPE) == 0;
}

}  // namespace

std::optional<ObjectName> ObjectName::parse(std::string_view text) {
  if (text.empty()) text = "*:*";
  const size_t colon = text.find(':');
  if (colon == text.npos) return std::nullopt;
  ObjectName out{std::string(text.substr(0, colon)), {}};
  for (text.remove_prefix(colon + 1);; text.remove_prefix(1)) {
    if (text.starts_with('*')) {
      out.any_other_keys = true;
      text.remove_prefix(1);
    } else {
      const size_t equals = text.find_first_of("=,");
      if (equals == 0 || equals == text.npos || text[equals] != '=') return std::nullopt;
      const std::string_view rest = text.substr(equals + 1);
      const size_t length = value_length(rest);
      if (length > rest.size()) return std::nullopt;
      out.keys.emplace_back(text.substr(0, equals), rest.substr(0, length));
      text = rest.substr(length);
    }
    if (text.empty() || (text == "," && out.any_other_keys)) return out;
    if (!text.starts_with(',')) return std::nullopt;
  }
}

bool ObjectName::selects(const ObjectName& name) const {
  if ((!any_other_keys && keys.size() != name.keys.size()) || !matches_wildcards(domain, name.domain)) return false;
  return std::ranges::all_of(keys, [&](const auto& wanted) {
    return std::ranges::any_of(name.keys, [&](const auto& key) {
      return key.first == wanted.first && matches_wildcards(wanted.second, key.second);
    });
  });
}

}  // namespace kz::jmx
