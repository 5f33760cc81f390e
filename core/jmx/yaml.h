// Reads a small YAML 1.1 document into a tree. The parser is libyaml.
#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"

namespace kz::jmx {

// Limits both the text and the tree, in which each alias is a copy.
inline constexpr size_t kYamlBytesMax = 1 << 20;

struct YamlNode {
  enum class Kind : uint8_t { kNull, kScalar, kList, kMap };
  Kind kind = Kind::kNull;
  size_t line = 0;                // from 1
  std::string key{};              // set if the parent is a map; unique there
  std::string text{};             // of a scalar
  std::vector<YamlNode> items{};  // of a list or a map
};

// Resolves aliases and merge keys (<<). An empty document is null. The error starts with "line N: ".
Fallible<YamlNode> parse_yaml(std::string_view text);

}  // namespace kz::jmx
