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

// While it exists, a thread that is about to drop root accesses files as the image's user, and as root's group. A
// server can replace any file on its volumes with a link, and must not learn what only root can read.
class ServerUserAccess {
 public:
  ServerUserAccess();
  ~ServerUserAccess();
  ServerUserAccess(const ServerUserAccess&) = delete;
  ServerUserAccess& operator=(const ServerUserAccess&) = delete;

 private:
  const bool active_;
};

// Exists once drop_root_in_image() has been called in an image, so that the health check expects a server.
inline constexpr const char* kServerStartedMark = "/tmp/.kz-server-started";

// The same as become_server_user() for a server that a command such as kafka-server-start starts directly. Does nothing
// outside of kz's images. Prints to standard error, and returns false if the server must not start.
bool drop_root_in_image(const std::vector<std::string>& directories);

}  // namespace kz::cmd
