// Everything that kz does as root in its images. They start as root, because Docker creates a missing host directory as
// root. The health check and `docker exec` are root too.
//
// The rule: root reads nothing that a server can write. Only the command line, the environment and the mount table
// decide what root does. It lists the data directories to change their owner, but opens no file in them.
#pragma once
#include <string>
#include <vector>

#include "cmd/cli/command.h"

namespace kz::cmd::container {

// Call this before a command opens any file, while the process has one thread. `command` may be null. In an image, root
// hands over the data directories if the command starts a server, and permanently becomes the image's user. Does
// nothing for other users, outside of an image, or if KZ_KEEP_ROOT is true. Prints an error and returns false on
// failure.
bool drop_root(const Command* command, const std::vector<std::string>& args);

// Call this after a command has failed. Prints a hint if an argument names a file that needs root's permissions.
void hint_at_dropped_root(const std::vector<std::string>& args);

// With a path appended, the variable that has the content of a file in /run/secrets that root has read.
inline constexpr const char* kSecretVariablePrefix = "KZ_SECRET:";

}  // namespace kz::cmd::container
