// Reads the limits that the control groups (cgroup v1 and v2) put on this process, from /proc and /sys through `fs`.
#pragma once
#include <cstdint>
#include <string>

#include "storage/fs.h"

namespace kz::server {

// Returns the text of a file in /proc or /sys, or "" if it cannot be read.
std::string read_kernel_file(storage::FileSystem& fs, const std::string& path);

// Returns the lowest memory limit of the process's groups and their ancestors, in bytes, or INT64_MAX.
int64_t control_group_memory(storage::FileSystem& fs);

// Returns the number of CPUs that this process can keep busy, at least 1: those of its affinity mask, but no more than
// the lowest CPU limit of its groups and their ancestors, rounded up. Every default thread count derives from it.
unsigned available_cpus(storage::FileSystem& fs);

}  // namespace kz::server
