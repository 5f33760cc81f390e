// Variables in values of a configuration, ${PROVIDER:[PATH:]KEY}, by which secrets stay out of its file.
// Source: KIP-297, KIP-421; ConfigTransformer.java @ 3.4.0.
#pragma once
#include <optional>
#include <string_view>

namespace kz::broker {

// Views of the value.
struct ConfigVariable {
  std::string_view before, whole, after;
  std::string_view provider, path, key;
};

std::optional<ConfigVariable> first_variable(std::string_view value);

}  // namespace kz::broker
