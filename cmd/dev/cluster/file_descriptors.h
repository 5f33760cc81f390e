// Fits a `kz dev` cluster into the limit of file descriptors (ulimit -n). All servers share that limit, and both ends
// of each connection between them count.
#pragma once
#include "cmd/dev/cluster/options.h"

namespace kz::dev {

// Fails if the servers would leave too few file descriptors for clients and log files. It changes nothing.
Fallible<void> check_file_descriptor_limit(const DevOptions& options);
// Shrinks the cache of open files as far as the servers need. Call it after prepare_directory(), which sizes that
// cache.
void fit_file_cache(const DevOptions& options);

// Fails if too few file descriptors are free to start a server now. A reactor cannot report that itself.
Fallible<void> check_file_descriptors_for_start(const DevOptions& options);

}  // namespace kz::dev
