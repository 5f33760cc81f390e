// SystemHost: the Host of the container in which this process runs.
#pragma once
#include "cmd/container/mapping/host.h"
#include "core/base/failure.h"

namespace kz::cmd::container {

inline constexpr const char* kConfigDirectory = "/etc/kafka";

struct MountPoint {
  std::string path;
  Storage storage;
};
// Returns the mounts of this process other than the root.
std::vector<MountPoint> mount_points();
// Whether the path is the directory, or is below it. Compares only the text.
inline bool is_within(const std::string& path, const std::string& directory) {
  return (path + "/").starts_with(directory + "/");
}

class SystemHost final : public Host {
 public:
  bool exists(const std::string& path) const override;
  Fallible<std::string> read(const std::string& path) const override;
  std::vector<std::string> list(const std::string& directory) const override;
  Storage storage_of(const std::string& path) const override;
  bool is_locked(const std::string& path) const override;
  Fallible<std::string> output_of(const std::string& command) const override;
  std::string hostname() const override;
  std::string generated_path(const std::string& name) const override;

  // The directories that may hold generated files, in order of preference. The first is kConfigDirectory.
  std::vector<std::string> generated_directories() const;
};

}  // namespace kz::cmd::container
