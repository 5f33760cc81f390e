#include "core/config/properties_encoding.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ranges>

#include "core/config/variables.h"
#include "core/text/copy_mistakes.h"
#include "core/text/latin1.h"
#include "core/text/property_escape.h"
#include "core/text/text.h"
#include "core/text/trailing_comment.h"
#include "core/text/utf8.h"

namespace kz::config {
namespace {

bool ends_with_any(std::string_view key, std::initializer_list<std::string_view> endings) {
  return std::ranges::any_of(endings, [key](std::string_view ending) { return key.ends_with(ending); });
}

// Returns the parts of the value that are paths, in order. Only ASCII characters delimit them.
std::vector<std::string_view> paths_in_value(std::string_view key, std::string_view value) {
  std::vector<std::string_view> paths;
  const auto add = [&paths](std::string_view path) {
    path = trim(path);
    if (!path.empty() && !path.starts_with("${")) paths.push_back(path.substr(path.starts_with("file:") ? 5 : 0));
  };
  if (key == "log.dir" || ends_with_any(key, {"log.dirs", ".allowed.paths"})) {
    for (const auto item : std::views::split(value, ',')) add(std::string_view(item));
  } else if (ends_with_any(key, {".dir", "Dir", ".location", "Path", "File", ".login.config"}) ||
             (key.ends_with(".url") && value.starts_with("file:"))) {
    add(value);
  } else if (key.ends_with("jaas.config")) {
    for (const std::string_view option : {"keyTab", "ticketCache"}) {
      const size_t open = value.find('"', value.find(option));
      if (open == std::string_view::npos) continue;
      const std::string_view before = trim(value.substr(0, open));
      if (before.ends_with('=') && trim(before.substr(0, before.size() - 1)).ends_with(option))
        add(value.substr(open + 1, value.find('"', open + 1) - open - 1));
    }
  }
  for (auto variable = first_variable(value); variable; variable = first_variable(variable->after)) add(variable->path);
  std::ranges::sort(paths, {}, [](std::string_view path) { return path.data(); });
  return paths;
}

Fallible<std::string> choose_spelling(const std::string& typed, const std::string& java, const RealPath& real_path) {
  const auto of_java = typed == java ? std::nullopt : real_path(java);
  if (!of_java) return typed;
  const auto of_typed = real_path(typed);
  if (!of_typed) return java;
  if (of_typed == of_java) return typed;
  return failure(fmt::format("both {} and {} exist; Apache uses the second, because Java reads this file as ISO-8859-1",
                             typed, java),
                 fmt::format("move the unused one away, or write {} for the first or {} for the second",
                             escape_property(typed, false), escape_property(java, false)));
}

// Gives each path the same spelling in both readings of a value.
Fallible<void> settle_paths(std::string_view key, std::string& typed, std::string& java, const RealPath& real_path) {
  const auto typed_paths = paths_in_value(key, typed), java_paths = paths_in_value(key, java);
  std::string typed_out, java_out;
  std::string_view typed_rest = typed, java_rest = java;
  const auto replace = [](std::string& out, std::string_view& rest, std::string_view path, const std::string& with) {
    out.append(rest.data(), path.data()).append(with);
    rest = {path.data() + path.size(), rest.data() + rest.size()};
  };
  for (const auto [typed_path, java_path] : std::views::zip(typed_paths, java_paths)) {
    if (typed_path.data() < typed_rest.data()) continue;  // a variable inside a path
    KZ_TRY(const std::string path, choose_spelling(std::string(typed_path), std::string(java_path), real_path));
    replace(typed_out, typed_rest, typed_path, path);
    replace(java_out, java_rest, java_path, path);
  }
  typed = typed_out.append(typed_rest);
  java = java_out.append(java_rest);
  return {};
}

// Whether the characters that are not ASCII belong to a mistake that the caller reports.
bool has_other_advice(const Property& typed) {
  const auto comment = find_trailing_comment(typed.value);
  const bool in_comment = comment && is_ascii(comment->value);
  return (in_comment && !is_secret_key(typed.key)) || !property_advice(typed.key, typed.value).empty();
}

}  // namespace

Fallible<DecodedProperties> decode_properties(const std::string& file, std::string_view bytes,
                                              const RealPath& real_path) {
  const auto parse = [&file](std::string_view text) {
    return parse_properties(text).transform_error([&file](const Error& error) {
      return Failure{.message = fmt::format("{}:{}: {}", file, error.detail, error.what), .code = error.code};
    });
  };
  // The syntax is ASCII, so both readings have the same entries.
  KZ_TRY(auto as_typed, parse(bytes));
  DecodedProperties out;
  KZ_TRY(out.properties, parse(latin1_to_utf8(bytes)));

  std::map<std::string, int> last_lines;
  for (const Property& p : as_typed) last_lines[p.key] = p.line;
  for (auto [typed, java] : std::views::zip(as_typed, out.properties)) {
    // No known key has other characters than ASCII. The advice on such a line describes what the user sees.
    if (valid_utf8(typed.key) == typed.key) java.key = typed.key;
    const bool overridden = last_lines[typed.key] != typed.line;
    if (typed.value == java.value || overridden || valid_utf8(typed.value) != typed.value) continue;
    const std::string subject = fmt::format("{}:{}: {}", file, typed.line, java.key);
    KZ_RETURN_IF_ERROR(with_context(settle_paths(typed.key, typed.value, java.value, real_path), subject));
    if (typed.value == java.value || has_other_advice(typed)) continue;
    out.warnings.push_back(subject +
                           " is read as ISO-8859-1, as in Java, so \u00fc means \u00c3\u00bc; to keep the characters "
                           "that you typed, write them as escapes, such as \\u00fc");
  }
  return out;
}

}  // namespace kz::config
