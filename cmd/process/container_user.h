// The images start as root, because Docker creates a missing host directory as root. Servers run as the image's user.
// Errors are messages for the user that contain the remedy.
#pragma once
#include <sys/types.h>

#include <expected>
#include <functional>
#include <string>
#include <vector>

namespace kz::cmd {

inline constexpr uid_t kImageUser = 1000;
inline constexpr gid_t kImageGroup = 1000;

// Creates the data directories and checks that they are writable. As root, unless KZ_KEEP_ROOT is true, it first gives
// the generated `files` and each directory that is empty or has a server's data to the image's user, and permanently
// becomes that user. The process must have no other thread, because capabilities belong to threads.
std::expected<void, std::string> become_server_user(const std::vector<std::string>& directories,
                                                    const std::vector<std::string>& files,
                                                    const std::function<void(const std::string&)>& warn);

// The same for a server that a command such as kafka-server-start starts directly. Does nothing unless the process is
// root in one of kz's images. Prints to standard error, and returns false if the server must not start.
bool drop_root_in_image(const std::vector<std::string>& directories);

}  // namespace kz::cmd
