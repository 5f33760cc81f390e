#include "cmd/environment/config_file.h"

#include <fmt/format.h>

#include <cstring>
#include <filesystem>
#include <set>

#include "core/base/assert_may_block.h"
#include "core/base/error_text.h"
#include "core/base/guarded.h"
#include "core/config/properties_encoding.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

std::optional<std::string> existing_real_path(const std::string& path) {
  assert_may_block(path);
  std::error_code error;
  std::string real = std::filesystem::canonical(path, error);
  return error ? std::nullopt : std::optional(std::move(real));
}

}  // namespace

Fallible<std::vector<Property>> decode_config_file(const std::string& file, std::string_view bytes) {
  KZ_TRY(auto decoded, config::decode_properties(file, bytes, existing_real_path));
  for (const std::string& warning : decoded.warnings) hint_once(warning);
  return std::move(decoded.properties);
}

std::string config_value(std::string_view bytes, const std::string& key) {
  const auto decoded = config::decode_properties("", bytes, existing_real_path);
  auto values = to_map(decoded ? decoded->properties : parse_properties(bytes).value_or(std::vector<Property>()));
  return std::string(trim(values[key]));
}

std::string read_error_text(const Error& error) {
  const bool has_errno = error.detail != 0 && error.code != Errc::kTooLarge;
  return has_errno ? std::strerror(static_cast<int>(error.detail)) : error_text(error);
}

void hint_once(const std::string& text) {
  static Guarded<std::set<std::string>> printed;
  if (printed.with([&](auto& all) { return all.insert(text).second; })) fmt::print(stderr, "hint: {}\n", text);
}

}  // namespace kz::cmd
