// The limits of kz.toml and cluster.toml. toml++ limits the nesting of arrays and inline tables itself, but it recurses
// once for each part of a dotted key or table name.
#pragma once
#include <cstddef>
#include <string>
#include <string_view>

#include "core/base/failure.h"

namespace kz {

inline constexpr size_t kTomlBytesMax = 4 << 20;

// Fails with "FILE:LINE: ..." if a key has too many parts. Call it before the parser, which reports all other errors.
Fallible<void> check_toml_keys(const std::string& file, std::string_view text);

}  // namespace kz
