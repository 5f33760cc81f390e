#include "cmd/server/zookeeper/dynamic_config_files.h"

#include <filesystem>

#include "core/zk/config/dynamic_config.h"

namespace kz::server {
namespace {

// zoo.cfg can contain passwords, so its new version and its backup are public only if it is.
Status write_like(storage::FileSystem& fs, const std::string& original, const std::string& path,
                  std::string_view text) {
  using std::filesystem::perms;
  std::error_code error;
  const perms mode = std::filesystem::status(original, error).permissions();
  const bool is_public = !error && (mode & perms::others_read) != perms::none;
  return is_public ? fs.write_atomically(path, text) : fs.write_private(path, text);
}

}  // namespace

Status DynamicConfigFiles::back_up() {
  if (file_.empty()) return {};
  KZ_TRY(const std::string text, fs_.read_file(file_));
  return write_like(fs_, file_, file_ + ".bak", text);
}

Result<std::optional<zk::QuorumConfig>> DynamicConfigFiles::read_next() {
  if (file_.empty()) return std::nullopt;
  const auto text = fs_.read_file(zk::next_config_name(file_));
  if (!text && text.error().code == Errc::kNotFound) return std::nullopt;
  if (!text) return std::unexpected(text.error());
  auto config = zk::parse_quorum_config(*text);
  if (!config) return fail(Errc::kMalformed, "dynamic configuration");
  return std::optional(std::move(*config));
}

Status DynamicConfigFiles::write_next(const zk::QuorumConfig& config) {
  if (file_.empty()) return {};
  return fs_.write_atomically(zk::next_config_name(file_), zk::dynamic_config_text(config, true));
}

Status DynamicConfigFiles::remove_next() {
  if (file_.empty()) return {};
  const Status removed = fs_.remove(zk::next_config_name(file_));
  if (!removed) return removed.error().code == Errc::kNotFound ? Status{} : removed;
  // An abandoned proposal must not reappear after a power failure, when the log has grown beyond its zxid.
  return fs_.sync_directory(storage::parent_directory(file_));
}

Status DynamicConfigFiles::write(const zk::QuorumConfig& config, bool erase_client_port) {
  if (file_.empty()) return {};
  const std::string name = zk::dynamic_config_name(file_, config.version);
  KZ_RETURN_IF_ERROR(fs_.write_atomically(name, zk::dynamic_config_text(config, false)));
  KZ_TRY(const std::string text, fs_.read_file(file_));
  std::error_code error;
  const auto canonical = std::filesystem::weakly_canonical(name, error);
  return write_like(fs_, file_, file_,
                    zk::static_config_text(text, error ? name : canonical.string(), erase_client_port));
}

}  // namespace kz::server
