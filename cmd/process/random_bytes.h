// Randomness for secrets: nonces, salts, tokens.
#pragma once
#include <cstddef>
#include <string>

namespace kz::server {

// Returns cryptographically secure random bytes from OpenSSL.
std::string random_bytes(size_t n);

}  // namespace kz::server
