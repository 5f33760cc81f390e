#include "cmd/deploy/backup/backup_directory.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <utility>

#include "cmd/certificates/x509.h"
#include "cmd/deploy/model/backup_requests.h"
#include "cmd/deploy/operations/responses.h"
#include "cmd/deploy/system/files.h"
#include "core/base/result.h"
#include "core/text/text.h"
#include "storage/fs.h"
#include "storage/zk/file_names.h"
#include "storage/zk/snapshot.h"

namespace kz::deploy {
namespace {

constexpr const char* kPasswordFile = "admin.password";

std::string without_final_slashes(std::string path) {
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  return path;
}

Fallible<void> fill_and_publish(const std::string& temporary, const std::string& path, const Backup& backup,
                                const std::string& spec_text) {
  const std::string password = backup.admin_password + "\n";
  std::map<std::string, std::string_view> files{
      {"cluster.toml", spec_text},
      {storage::zk::snapshot_name(backup.zxid, storage::zk::Compression::kNone), backup.snapshot}};
  if (!backup.admin_password.empty()) files[kPasswordFile] = password;
  for (const std::string& key : backup.authority_keys)
    files[authority_key_name(pki::read_signer(key)->generation)] = key;
  for (const auto& [name, content] : files) {
    KZ_RETURN_IF_ERROR(write_text(fmt::format("{}/{}", temporary, name), content, {.permissions = 0600}));
  }
  if (std::rename(temporary.c_str(), path.c_str()) != 0) return file_failure("create", path, errno);
  const std::string parent = storage::parent_directory(storage::absolute_path(path));
  if (!storage::posix_fs().sync_directory(parent)) return file_failure("sync", parent, EIO);
  return {};
}

}  // namespace

Fallible<void> check_backup_path(const std::string& path) {
  if (!path.empty() && !path_exists(path)) return {};
  return failure(path.empty() ? "the name of the backup is empty" : path + " exists",
                 "name a new directory, such as backup-$(date +%F)");
}

Fallible<void> write_backup(const std::string& path, const Backup& backup, const std::string& spec_text) {
  std::string temporary = without_final_slashes(path) + ".incomplete-XXXXXX";
  if (::mkdtemp(temporary.data()) == nullptr) return file_failure("create", path, errno);
  Fallible<void> written = fill_and_publish(temporary, without_final_slashes(path), backup, spec_text);
  if (!written) (void)remove_path(temporary);
  return written;
}

Fallible<Backup> read_backup(const std::string& path) {
  Backup backup;
  int snapshot_count = 0;
  for (const std::string& name : list_directory(path)) {
    const std::string file = fmt::format("{}/{}", path, name);
    const auto zxid = storage::zk::zxid_of_name(name, storage::zk::kSnapshotPrefix);
    const bool is_key = name.starts_with("ca-") && name.ends_with(".key");
    if (!zxid && !is_key && name != kPasswordFile) continue;
    std::optional<std::string> content = read_text(file, kSnapshotBytesMax);
    if (!content) return failure("cannot read " + file, "check its owner and its permissions");
    bool valid = true;
    if (zxid) {
      ++snapshot_count;
      backup.zxid = *zxid;
      backup.snapshot = std::move(*content);
    } else if (is_key) {
      valid = pki::read_signer(*content).has_value();
      backup.authority_keys.push_back(std::move(*content));
    } else {
      backup.admin_password = trim(*content);
      valid = check_response(ReadAdminPassword{}, backup.admin_password).has_value();
    }
    if (!valid) return failure(file + " is corrupt", "use another backup");
  }
  if (snapshot_count != 1) {
    return failure(
        fmt::format("{} is not a backup: it has {} snapshots of ZooKeeper instead of one", path, snapshot_count),
        "name a directory that `kz deploy backup` has written, and that you may read");
  }
  std::ranges::sort(backup.authority_keys, {},
                    [](const std::string& key) { return pki::read_signer(key)->generation; });
  return backup;
}

}  // namespace kz::deploy
