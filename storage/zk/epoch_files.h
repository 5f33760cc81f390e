// Reads and writes currentEpoch and acceptedEpoch in <dataDir>/version-2. Each holds a decimal number as text.
// Source: QuorumPeer.readLongFromFile, writeLongToFile @ 3.8.0.
#pragma once
#include <optional>
#include <string>

#include "core/base/result.h"
#include "storage/fs.h"

namespace kz::storage::zk {

inline constexpr const char* kCurrentEpoch = "currentEpoch";
inline constexpr const char* kAcceptedEpoch = "acceptedEpoch";

// Returns nullopt if the file is missing. Fails with kMalformed if it does not contain a number.
Result<std::optional<int64_t>> read_epoch(FileSystem& fs, const std::string& dir, const char* name);
// Replaces the file atomically. The new epoch is durable on return. Fails with kExists if the file has a higher one.
Status write_epoch(FileSystem& fs, const std::string& dir, const char* name, int64_t epoch);

}  // namespace kz::storage::zk
