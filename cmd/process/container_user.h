// The checks of a server's user in kz's images. cmd/container/root_step.h changes to that user.
// Errors are messages for the user that contain the remedy.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "core/base/failure.h"

namespace kz::cmd {

// This file exists only in kz's images.
inline constexpr const char* kImageMark = "/etc/kz-image";

// Is set in a process that was started as root and has dropped its privileges, and in its children.
inline constexpr const char* kDroppedRootVariable = "KZ_DROPPED_ROOT";

// Whether a server writes to this entry of a data directory. A volume may also hold the files of other programs.
bool is_server_entry(const std::string& name, bool of_broker);

// Creates the data directories and checks that they are writable. Warns if the process could not leave user 0.
Fallible<void> prepare_data_directories(const std::vector<std::string>& directories,
                                        const std::function<void(const std::string&)>& warn);

// Exists once prepare_server_in_image() has been called in an image, so that the health check expects a server.
inline constexpr const char* kServerStartedMark = "/tmp/.kz-server-started";

// prepare_data_directories() for a server that root starts directly, with a command such as kafka-server-start. Does
// nothing outside of kz's images. Prints to standard error, and returns false if the server must not start.
bool prepare_server_in_image(const std::vector<std::string>& directories);

}  // namespace kz::cmd
