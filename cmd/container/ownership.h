// Gives the servers' files to the image's user, and checks that the user can write to them.
#pragma once
#include <sys/types.h>

#include <expected>
#include <string>
#include <vector>

namespace kz::cmd::container {

inline constexpr uid_t kImageUser = 1000;

// Creates the data directories. As root, it hands them, the servers' files in them and the generated `files` to user
// 1000 and becomes that user, unless KZ_KEEP_ROOT is true. The error is a message for the user that contains the
// remedy.
std::expected<void, std::string> claim_directories(const std::vector<std::string>& directories,
                                                   const std::vector<std::string>& files);

}  // namespace kz::cmd::container
