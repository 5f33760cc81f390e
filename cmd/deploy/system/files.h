// File operations with owners, modes and symbolic links, whose failures are messages for the operator.
#pragma once
#include <sys/types.h>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/base/file_descriptor.h"

namespace kz::deploy {

// Returns "cannot ACTION PATH: " and the text of an errno value, with a remedy for a full disk or a missing permission.
[[nodiscard]] std::unexpected<Failure> file_failure(std::string_view action, const std::string& path, int error_number);

// Returns the content of a regular file, including one in /proc. Returns nullopt if it cannot be read or is too large.
std::optional<std::string> read_text(const std::string& path, size_t bytes_max = size_t{16} << 20);
// Returns the target of a symbolic link, or "" if `path` is not one.
std::string read_link(const std::string& path);
// Whether the directory entry exists. Does not follow a final symbolic link.
bool path_exists(const std::string& path);
// Returns the sorted names in a directory; none if it cannot be read.
std::vector<std::string> list_directory(const std::string& path);

// The owner of a new file is the effective user.
struct FileMode {
  mode_t permissions = 0644;
  std::optional<gid_t> group{};
};

// The next three functions are atomic and durable. They return false, and touch nothing, if there is nothing to change.
Fallible<bool> write_text(const std::string& path, std::string_view contents, FileMode mode = {});
// An empty target removes the link.
Fallible<bool> replace_link(const std::string& path, const std::string& target);
// Also creates missing parents, with permissions 0755. Leaves an existing directory as it is.
Fallible<bool> make_directory(const std::string& path, FileMode mode = {.permissions = 0755});

// Removes a file, or a directory with its content. Follows no symbolic link. Returns false if it did not exist.
Fallible<bool> remove_path(const std::string& path);

// Returns the SHA-256 as 64 hex digits.
std::string sha256_hex(std::string_view bytes);

}  // namespace kz::deploy
