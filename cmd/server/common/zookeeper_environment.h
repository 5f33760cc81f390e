// Collects the process and host information shown by envi, dirs, mntr and the Prometheus endpoint.
#pragma once
#include <string>
#include <string_view>

#include "core/zk/monitoring/four_letter.h"
#include "storage/fs.h"
#include "storage/zk/data_dir.h"

namespace kz::server {

std::string process_user();  // the user name, or the uid if it has no name

// Updates only the fields that the four-letter word `word` prints, because directory sizes are costly to compute.
void refresh_environment(zk::ServerEnvironment& environment, std::string_view word, storage::FileSystem& fs,
                         const storage::zk::DataDir& data_dir);

// Returns the standard Prometheus process_* metrics. `started_ms` is the start time since the Unix epoch.
std::string process_metrics(storage::FileSystem& fs, int64_t started_ms);

}  // namespace kz::server
