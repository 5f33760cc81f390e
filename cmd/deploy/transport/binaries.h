// The kz binaries on the operator's machine. Thread-safe. Each file is read once and stays in memory, so what is sent
// to a host matches its checksum even if the file is replaced.
#pragma once
#include <string>

#include "cmd/deploy/model/facts.h"
#include "core/base/failure.h"

namespace kz::deploy {

struct LoadedBinary {
  Binary binary{};
  std::string content{};
};

// Fails if the file is not a kz binary. The result lives as long as the process.
Fallible<const LoadedBinary*> load_binary(const std::string& path);

// Returns the running binary, or null if it does not fit the processor (`uname -m`).
Fallible<const LoadedBinary*> load_own_binary(const std::string& processor);

// Returns the binary that the spec selects for a processor. See select_binary().
Fallible<const LoadedBinary*> load_spec_binary(const ClusterSpec& cluster, const std::string& processor);

}  // namespace kz::deploy
