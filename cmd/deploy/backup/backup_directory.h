// A backup on the operator's machine. It is a directory that only its owner can enter:
//
//   cluster.toml      the file at the time of the backup
//   snapshot.ZXID     ZooKeeper's data, in ZooKeeper's own format
//   ca-N.key          of a secure cluster: the key and the certificate of each CA
//   admin.password    of a secure cluster
#pragma once
#include <string>
#include <vector>

#include "core/base/failure.h"
#include "core/base/ids.h"

namespace kz::deploy {

struct Backup {
  std::string snapshot{};  // uncompressed
  Zxid zxid = 0;
  std::vector<std::string> authority_keys{};  // valid ones, oldest first
  std::string admin_password{};
};

// Fails if the path exists.
Fallible<void> check_backup_path(const std::string& path);
// The directory appears only when it is complete and durable.
Fallible<void> write_backup(const std::string& path, const Backup& backup, const std::string& spec_text);
// Does not parse the snapshot.
Fallible<Backup> read_backup(const std::string& path);

}  // namespace kz::deploy
