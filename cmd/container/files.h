// The generated files through which `configure`, `launch` and `health`, which are separate processes, communicate.
// Errors are messages for the user.
#pragma once
#include <sys/types.h>

#include <string>
#include <vector>

#include "cmd/container/mapping/plan.h"
#include "core/base/failure.h"

namespace kz::cmd::container {

// The addresses that `launch` leaves for `health`.
inline constexpr const char* kHealthFile = "kz-health.properties";

// Creates the directory of the generated files if it is a temporary one. Call it before writing them.
Fallible<void> create_generated_directory();
// Returns the path of a file that another process generated, possibly as another user, or "" if there is none.
std::string find_generated_file(const std::string& name);
// Returns the file that a server starts from. `name` is kBrokerFile or kZooKeeperFile.
std::string server_file(const std::string& name);

// Writes the configuration of the broker and of ZooKeeper. Only the owner and the group can read it.
Fallible<void> write_plan(const Plan& plan);
// Reads back a server's part, including later edits. `name` is kBrokerFile or kZooKeeperFile.
Fallible<ServerPlan> read_server_plan(const std::string& name);

Fallible<Settings> read_settings_file(const std::string& path);
Fallible<void> write_generated_file(const std::string& path, const std::string& text, mode_t mode = 0640);

}  // namespace kz::cmd::container
