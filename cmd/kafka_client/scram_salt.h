// The salt of the SCRAM credentials that the tools create.
#pragma once
#include <string>

#include "cmd/process/random_bytes.h"

namespace kz::cmd {

// Returns a new random salt.
inline std::string scram_salt() {
  constexpr size_t kSaltBytes = 20;
  return server::random_bytes(kSaltBytes);
}

}  // namespace kz::cmd
