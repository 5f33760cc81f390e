// Finds config provider variables, ${PROVIDER:[PATH:]KEY}, which keep secrets out of configuration files.
// Source: KIP-297, KIP-421; ConfigTransformer.java @ 3.4.0.
#pragma once
#include <optional>
#include <string_view>

namespace kz::config {

// All members are views into the searched value.
struct ConfigVariable {
  std::string_view before, whole, after;
  std::string_view provider, path, key;
};

std::optional<ConfigVariable> first_variable(std::string_view value);

}  // namespace kz::config
