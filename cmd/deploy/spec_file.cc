#include "cmd/deploy/spec_file.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cstdlib>
#include <filesystem>

#include "cmd/deploy/spec_edits.h"
#include "core/text/toml_limits.h"
#include "storage/fs.h"

namespace kz::deploy {

Fallible<std::string> read_spec_text(const std::string& path) {
  auto text = storage::posix_fs().read_file(path, kTomlBytesMax);
  if (text) return std::move(*text);
  if (text.error().code != Errc::kNotFound) return failure("cannot read " + path, text.error());
  return failure("cannot read " + path, text.error(),
                 "create it with `kz deploy init HOST...`, or name another file with --file");
}

Fallible<void> replace_spec_text(const std::string& path, const std::string& text) {
  std::error_code error;
  const std::string target = std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error).string();
  struct stat status{};
  const bool existed = ::stat(path.c_str(), &status) == 0;
  mode_t permissions = existed ? status.st_mode & 0777 : 0644;
  KZ_RETURN_IF_ERROR(with_context(storage::posix_fs().write_private(target, text), "cannot write " + path));

  // The file may contain passwords, so the permissions of its group must not pass to another group.
  if (existed && ::chown(target.c_str(), ::geteuid() == 0 ? status.st_uid : ::geteuid(), status.st_gid) != 0)
    permissions &= ~mode_t{S_IRWXG};
  (void)::chmod(target.c_str(), permissions);  // otherwise only the owner can read it
  return {};
}

Fallible<ClusterSpec> read_spec_file(const std::string& path) {
  KZ_TRY(const std::string text, read_spec_text(path));
  return parse_spec_of_file(path, text);
}

Fallible<ClusterSpec> parse_spec_of_file(const std::string& path, std::string_view text) {
  // The canonical path does not depend on the working directory, so neither do the directories of local hosts.
  std::error_code error;
  const std::filesystem::path parent = std::filesystem::absolute(path, error).parent_path();
  const char* home = std::getenv("HOME");
  const SpecOrigin origin{path, std::filesystem::weakly_canonical(parent, error).string(),
                          home != nullptr && home[0] == '/' ? home : ""};
  return parse_spec(text, origin);
}

Fallible<void> write_spec_file(const std::string& path, const ClusterSpec& spec) {
  if (storage::posix_fs().exists(path)) {
    return failure(path + " already exists", "remove it, or name another file with --file");
  }
  return replace_spec_text(path, spec_text(spec));
}

Fallible<void> record_top_level_key(const std::string& path, const std::string& key, const std::string& value) {
  KZ_TRY(const std::string text, read_spec_text(path));
  KZ_TRY(const std::string edited, with_top_level_key(text, key, value));
  Fallible<void> written = edited == text ? Fallible<void>() : replace_spec_text(path, edited);
  if (!written && !value.empty()) written.error().remedy = fmt::format("write {} = \"{}\" at its top", key, value);
  return written;
}

Fallible<void> remove_host_from_file(const std::string& path, const std::string& host, std::optional<Role> role) {
  KZ_TRY(const std::string text, read_spec_text(path));
  KZ_TRY(const std::string edited, without_host(text, host, role));
  return edited == text ? Fallible<void>() : replace_spec_text(path, edited);
}

}  // namespace kz::deploy
