// Converts the options that start the cluster of kz dev.
#pragma once
#include <optional>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/dev/cluster/options.h"
#include "core/admin/topics.h"

namespace kz::cmd {

struct DevCommandLine {
  dev::DevOptions options;
  std::vector<admin::NewTopic> topics;
  std::optional<uint16_t> ui_port, api_port;
  bool console = true;
};

// Also reads the file of --config.
Fallible<DevCommandLine> read_dev_command_line(const Parsed& parsed);

}  // namespace kz::cmd
