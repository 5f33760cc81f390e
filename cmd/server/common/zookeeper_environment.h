// Collects the process and host information shown by envi, dirs, mntr and the Prometheus endpoint.
#pragma once
#include <future>
#include <string>
#include <string_view>

#include "core/zk/monitoring/four_letter.h"
#include "storage/fs.h"
#include "storage/zk/data_dir.h"

namespace kz::server {

std::string process_user();  // the user name, or the uid if it has no name

// Keeps the fields of a ServerEnvironment that come from the operating system up to date. Not thread-safe.
class EnvironmentReader {
 public:
  explicit EnvironmentReader(storage::FileSystem& fs) : fs_(fs) {}

  // Updates only the fields that the four-letter word `word` prints. Another thread reads the data directories. If
  // that takes long, their fields keep the last values, so that a slow disk does not end sessions.
  void refresh(zk::ServerEnvironment& environment, std::string_view word, const storage::zk::DataDir& data_dir);

 private:
  struct Directories {
    int64_t data_bytes = 0, log_bytes = 0;
    decltype(zk::ServerEnvironment::snapshot) snapshot;
  };
  static Directories read_directories(storage::FileSystem& fs, const std::string& data, const std::string& log);

  storage::FileSystem& fs_;
  std::future<Directories> reading_;
};

// Returns the standard Prometheus process_* metrics. `started_ms` is the start time since the Unix epoch.
std::string process_metrics(storage::FileSystem& fs, int64_t started_ms);

}  // namespace kz::server
