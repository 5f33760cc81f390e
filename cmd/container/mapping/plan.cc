#include "cmd/container/mapping/plan.h"

#include <fmt/format.h>
#include <fnmatch.h>

#include <algorithm>

#include "core/config/config_table.h"
#include "core/text/number.h"
#include "core/text/property_escape.h"
#include "core/text/text.h"
#include "core/zk/config/secrets.h"

namespace kz::cmd::container {

std::string properties_text(const Settings& settings) {
  std::string out;
  for (const auto& [key, setting] : settings) {
    out += escape_property(key, true) + "=" + escape_property(setting.value, false) + "\n";
  }
  return out;
}

std::string describe_settings(const Settings& settings) {
  constexpr size_t kSourceColumn = 60;
  std::string out;
  for (const auto& [key, setting] : settings) {
    const bool provider_parameter = key.starts_with("config.providers.") && key.contains(".param.");
    const bool secret = provider_parameter || config::password_key(key) || is_secret_key(key) ||
                        (key == kJvmFlags && is_secret_key(setting.value));
    const std::string value = secret ? zk::kHiddenValue : escape_property_syntax(setting.value, false);
    out += fmt::format("{:<{}}  # {}\n", key + "=" + value, kSourceColumn, setting.source);
  }
  return out;
}

std::vector<std::string> split_list(std::string_view text, std::string_view separators) {
  std::vector<std::string> out;
  for (size_t from = 0, to = 0; from < text.size(); from = to + 1) {
    to = std::min(text.find_first_of(separators, from), text.size());
    if (const std::string_view item = trim(text.substr(from, to - from)); !item.empty()) out.emplace_back(item);
  }
  return out;
}

bool matches_any(const std::string& name, const char* patterns) {
  return std::ranges::any_of(split_list(patterns, " "), [&](const std::string& pattern) {
    return ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0;
  });
}

std::optional<int32_t> parse_count(std::string_view text) { return parse_integer_in<int32_t>(text, 0); }

}  // namespace kz::cmd::container
