#include "cmd/container/files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "cmd/container/system_host.h"
#include "cmd/environment/config_file.h"
#include "core/base/file_descriptor.h"
#include "core/base/result.h"
#include "core/config/environment.h"
#include "core/text/properties.h"
#include "storage/fs.h"

namespace kz::cmd::container {
namespace {

std::string launch_file_of(const std::string& name) { return SystemHost().generated_path("kz-launch-" + name); }

std::string generated_directory() { return storage::parent_directory(SystemHost().generated_path(kHealthFile)); }

Fallible<void> write_server_plan(const std::string& name, const ServerPlan& server) {
  KZ_RETURN_IF_ERROR(write_generated_file(SystemHost().generated_path(name),
                                          std::string(config::kVariablesAppliedLine) + properties_text(server.config)));
  return write_generated_file(launch_file_of(name), properties_text(server.launch));
}

std::unexpected<Failure> cannot_write(const std::string& path, int error) {
  return failure(
      fmt::format("Cannot write {}: {}. Mount a writable volume or a tmpfs there", path, std::strerror(error)));
}

}  // namespace

Fallible<void> create_generated_directory() {
  const std::string directory = generated_directory();
  if (directory == kConfigDirectory || ::mkdir(directory.c_str(), 0755) == 0) return {};
  struct stat status{};
  if (errno != EEXIST || ::lstat(directory.c_str(), &status) != 0) return cannot_write(directory, errno);
  // Its owner could replace the configuration.
  if (S_ISDIR(status.st_mode) && status.st_uid == ::geteuid()) return {};
  return failure(fmt::format("{} is not a directory of user {}. Remove it, or set TMPDIR", directory, ::geteuid()));
}

std::string find_generated_file(const std::string& name) {
  const SystemHost host;
  for (const std::string& directory : host.generated_directories()) {
    if (host.exists(directory + "/" + name)) return directory + "/" + name;
  }
  return {};
}

std::string server_file(const std::string& name) {
  // The user may have mounted the file in a directory that is not writable.
  const std::string generated = SystemHost().generated_path(name);
  return SystemHost().exists(generated) ? generated : fmt::format("{}/{}", kConfigDirectory, name);
}

Fallible<void> write_generated_file(const std::string& path, const std::string& text, mode_t mode) {
  // A file of an earlier run may belong to another user. A mounted one cannot be removed, and is overwritten.
  ::unlink(path.c_str());
  const FileDescriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, mode));
  if (file && ::write(file.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size())) return {};
  return cannot_write(path, errno);
}

Fallible<void> write_plan(const Plan& plan) {
  KZ_RETURN_IF_ERROR(create_generated_directory());
  if (plan.broker) KZ_RETURN_IF_ERROR(write_server_plan(kBrokerFile, *plan.broker));
  if (plan.zookeeper) KZ_RETURN_IF_ERROR(write_server_plan(kZooKeeperFile, *plan.zookeeper));
  for (const auto& [path, text] : plan.files) KZ_RETURN_IF_ERROR(write_generated_file(path, text));
  return {};
}

Fallible<Settings> read_settings_file(const std::string& path) {
  KZ_TRY(const auto text, with_context(SystemHost().read(path), fmt::format("Cannot read {}", path)));
  KZ_TRY(const auto properties, decode_config_file(path, text));
  Settings out;
  for (const Property& p : properties) out[p.key] = {p.value, path};
  return out;
}

Fallible<ServerPlan> read_server_plan(const std::string& name) {
  auto settings = read_settings_file(server_file(name));
  if (!settings) return failure(settings.error().text() + ". Run `kz container configure` first");
  // A start script may have written the configuration itself.
  return ServerPlan{std::move(*settings), read_settings_file(launch_file_of(name)).value_or(Settings())};
}

}  // namespace kz::cmd::container
