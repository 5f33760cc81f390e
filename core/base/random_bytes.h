// A source of random bytes for secrets. Production code passes in the operating system's generator, and tests pass a
// deterministic one.
#pragma once
#include <cstddef>
#include <functional>
#include <string>

namespace kz {

// Returns the requested number of cryptographically secure random bytes.
using RandomBytes = std::function<std::string(size_t)>;

}  // namespace kz
