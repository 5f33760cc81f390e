// The files in /etc/kafka through which `configure`, `launch` and `health`, which are separate processes, communicate.
// Errors are messages for the user.
#pragma once
#include <expected>
#include <string>
#include <vector>

#include "cmd/container/mapping/plan.h"

namespace kz::cmd::container {

// The addresses that `launch` leaves for `health`.
inline constexpr const char* kHealthFile = "/etc/kafka/kz-health.properties";

// Writes the configuration of the broker and of ZooKeeper. Only the owner and the group can read it.
std::expected<void, std::string> write_plan(const Plan& plan);
// Reads back a server's part, including later edits. `file` is kBrokerFile or kZooKeeperFile.
std::expected<ServerPlan, std::string> read_server_plan(const std::string& file);
// The paths of the files that write_plan() may have written.
std::vector<std::string> generated_files();

std::expected<Settings, std::string> read_settings_file(const std::string& path);
std::expected<void, std::string> write_generated_file(const std::string& path, const std::string& text);

}  // namespace kz::cmd::container
