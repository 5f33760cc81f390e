// SystemHost: the Host of the container in which this process runs.
#pragma once
#include "cmd/container/mapping/host.h"

namespace kz::cmd::container {

class SystemHost final : public Host {
 public:
  bool exists(const std::string& path) const override;
  std::expected<std::string, std::string> read(const std::string& path) const override;
  std::vector<std::string> list(const std::string& directory) const override;
  bool is_mounted(const std::string& path) const override;
  bool is_locked(const std::string& path) const override;
  std::expected<std::string, std::string> output_of(const std::string& command) const override;
  std::string hostname() const override;
};

}  // namespace kz::cmd::container
