#include "cmd/deploy/agent/zookeeper_data.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "cmd/deploy/model/backup_requests.h"
#include "cmd/deploy/planning/metadata_snapshot.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/system/account.h"
#include "cmd/deploy/system/files.h"
#include "core/base/result.h"
#include "core/text/number.h"
#include "storage/fs.h"
#include "storage/kafka/names.h"
#include "storage/kafka/partition_metadata.h"
#include "storage/zk/data_dir.h"

namespace kz::deploy {
namespace {

struct ZooKeeperData {
  std::vector<std::string> dirs;  // dataDir, and then dataLogDir if it differs
  Account owner;
};

Fallible<ZooKeeperData> find_zookeeper_data(const HostSpec& host) {
  if (!host.zookeeper) return failure("the host has no ZooKeeper server");
  KZ_TRY(Account owner, find_account(host.user));
  return ZooKeeperData{data_dirs(host, Role::kZooKeeper), std::move(owner)};
}

int64_t zxid_of_file(std::string_view name, std::string_view prefix) {
  return name.starts_with(prefix) ? leading_integer<int64_t>(name.substr(prefix.size()), 16).value_or(-1) : -1;
}

// Selects from the names in ZooKeeper's version-2 directories those that a backup needs: the two newest snapshots, the
// logs that they need, and all files of other kinds. The snapshots come first, because the logs of a running server
// must be copied after them.
std::vector<std::string> zookeeper_backup_files(const std::vector<std::string>& names) {
  std::map<int64_t, std::string> snapshots, logs;
  std::vector<std::string> others;
  for (const std::string& name : names) {
    if (const int64_t last = zxid_of_file(name, "snapshot."); last >= 0) {
      snapshots.emplace(last, name);
    } else if (const int64_t first = zxid_of_file(name, "log."); first >= 0) {
      logs.emplace(first, name);
    } else {
      others.push_back(name);
    }
  }
  // The server may still be writing the newest snapshot.
  while (snapshots.size() > 2) snapshots.erase(snapshots.begin());
  if (!snapshots.empty()) {
    const auto later = logs.upper_bound(snapshots.begin()->first);
    if (later != logs.begin()) logs.erase(logs.begin(), std::prev(later));
  }
  std::vector<std::string> selected;
  for (const auto& [zxid, name] : snapshots) selected.push_back(name);
  for (const auto& [zxid, name] : logs) selected.push_back(name);
  selected.insert(selected.end(), others.begin(), others.end());
  return selected;
}

// Copies the server's files into `to`/version-2, except those that a restore does not need.
Fallible<void> copy_zookeeper_data(const std::vector<std::string>& dirs, const std::string& to) {
  KZ_RETURN_IF_ERROR(make_directory(to + "/version-2"));
  std::map<std::string, std::string> sources;  // by name
  for (const std::string& dir : dirs) {
    for (const std::string& name : list_directory(dir + "/version-2"))
      sources[name] = fmt::format("{}/version-2/{}", dir, name);
  }
  std::vector<std::string> names;
  for (const auto& [name, path] : sources) names.push_back(name);
  std::error_code error;
  for (const std::string& name : zookeeper_backup_files(names)) {
    if (std::filesystem::is_directory(sources.at(name), error)) continue;
    std::filesystem::copy_file(sources.at(name), fmt::format("{}/version-2/{}", to, name), error);
    // A running server renames its temporary files.
    if (error && error.value() != ENOENT) return file_failure("copy", sources.at(name), error.value());
  }
  if (const auto id = read_text(dirs.front() + "/myid")) KZ_RETURN_IF_ERROR(write_text(to + "/myid", *id));
  return {};
}

// Replaces the directory `to` with a copy that belongs to the server's user.
Fallible<void> copy_for_owner(const ZooKeeperData& data, const std::string& to) {
  KZ_RETURN_IF_ERROR(remove_path(to));
  KZ_RETURN_IF_ERROR(make_directory(to, {.permissions = 0700}));
  if (::geteuid() == 0 && ::chown(to.c_str(), data.owner.uid, data.owner.gid) != 0) {
    return file_failure("change the owner of", to, errno);
  }
  Fallible<void> copied = [&] {
    const ActingAs owner(data.owner);
    return copy_zookeeper_data(data.dirs, to);
  }();
  if (!copied) (void)remove_path(to);
  return copied;
}

Fallible<void> rename_durably(const std::string& from, const std::string& to) {
  if (std::rename(from.c_str(), to.c_str()) != 0) return file_failure("rename", from, errno);
  if (!storage::posix_fs().sync_directory(storage::parent_directory(to))) return file_failure("sync", to, EIO);
  return {};
}

Fallible<SnapshotSummary> recover_copy(const std::string& copy, const Account& account, std::string& snapshot) {
  const ActingAs owner(account);
  storage::zk::DataDirOptions options;
  options.data_dir = options.data_log_dir = copy;
  zk::Database database;
  const auto directory = storage::zk::DataDir::open(storage::posix_fs(), options);
  if (!directory) return failure("cannot read a copy of ZooKeeper's data: " + directory.error().message);
  const auto recovered = (*directory)->recover(database);
  if (!recovered) return failure("cannot read a copy of ZooKeeper's data: " + recovered.error().message);
  if (recovered->loss) return failure("ZooKeeper's transaction log has a gap", "see `kz deploy logs`");
  snapshot = snapshot_content(database);
  if (std::ssize(snapshot) > kSnapshotBytesMax)
    return failure("ZooKeeper's data exceeds 2 GiB", "archive its directory");
  return SnapshotSummary{database.last_zxid(), std::ssize(snapshot)};
}

Fallible<SnapshotSummary> take_snapshot(const HostSpec& host, std::string& snapshot) {
  KZ_TRY(const ZooKeeperData data, find_zookeeper_data(host));
  const std::string copy = host.install_dir + "/zookeeper-copy.tmp";
  // A copy is inconsistent if the server has purged a file, or written ahead of the copy's position.
  constexpr int kAttemptsMax = 3;
  for (int attempt = 1;; ++attempt) {
    KZ_RETURN_IF_ERROR(copy_for_owner(data, copy));
    Fallible<SnapshotSummary> summary = recover_copy(copy, data.owner, snapshot);
    KZ_RETURN_IF_ERROR(remove_path(copy));
    if (summary || attempt == kAttemptsMax) return summary;
  }
}

Fallible<Done> stage_snapshot(const HostSpec& host, const StageSnapshot& request, const std::string& snapshot) {
  KZ_TRY(const ZooKeeperData data, find_zookeeper_data(host));
  const ActingAs owner(data.owner);
  const std::string staged = data.dirs.front() + "/" + kStagedDataName;
  KZ_RETURN_IF_ERROR(remove_path(staged));
  KZ_RETURN_IF_ERROR(make_directory(staged, {.permissions = 0750}));
  const std::string name = storage::zk::snapshot_name(request.zxid, storage::zk::Compression::kNone);
  KZ_RETURN_IF_ERROR(write_text(staged + "/" + name, snapshot, {.permissions = 0640}));
  return Done{true};
}

Fallible<Done> set_data_aside(AgentSession& session, const SetZooKeeperDataAside& request) {
  KZ_TRY(const ZooKeeperData data, find_zookeeper_data(session.host));
  const ActingAs owner(data.owner);
  Done done;
  for (const std::string& dir : data.dirs) {
    if (list_directory(dir + "/version-2").empty()) continue;
    KZ_RETURN_IF_ERROR(rename_durably(dir + "/version-2", dir + "/" + earlier_data_name(request.time_ms)));
    done.changed = true;
  }
  return done;
}

Fallible<Done> commit_snapshot(AgentSession& session, const CommitSnapshot&) {
  KZ_TRY(const ZooKeeperData data, find_zookeeper_data(session.host));
  const ActingAs owner(data.owner);
  KZ_RETURN_IF_ERROR(rename_durably(data.dirs.front() + "/" + kStagedDataName, data.dirs.front() + "/version-2"));
  KZ_RETURN_IF_ERROR(make_directory(data.dirs.back() + "/version-2", {.permissions = 0750}));
  return Done{true};
}

Fallible<ListPartitionLogs::Response> list_partition_logs(AgentSession& session, const ListPartitionLogs&) {
  if (!session.host.broker) return failure("the host has no broker");
  ListPartitionLogs::Response partitions;
  for (const std::string& dir : session.host.broker->log_dirs) {
    if (path_exists(dir) && ::access(dir.c_str(), R_OK) != 0) return file_failure("read", dir, errno);
    for (const std::string& name : list_directory(dir)) {
      if (!storage::parse_partition_directory(name)) continue;
      const auto id = storage::read_partition_metadata(storage::posix_fs(), fmt::format("{}/{}", dir, name));
      partitions[name] = id.value_or(kafka::Uuid()).to_string();
    }
  }
  return partitions;
}

}  // namespace

void add_zookeeper_data_handlers(Handlers& handlers) {
  handlers.add<SetZooKeeperDataAside>(Access::kChange, set_data_aside);
  handlers.add<CommitSnapshot>(Access::kChange, commit_snapshot);
  handlers.add<ListPartitionLogs>(Access::kRead, list_partition_logs);

  const auto snapshot = std::make_shared<std::string>();
  handlers.add<TakeSnapshot>(Access::kChange, [snapshot](AgentSession& session, const TakeSnapshot&) {
    return take_snapshot(session.host, *snapshot);
  });
  handlers.add<ReadSnapshot>(Access::kChange,
                             [snapshot](AgentSession&, const ReadSnapshot& request) -> Fallible<std::string> {
                               if (request.offset >= snapshot->size())
                                 return failure("the offset is beyond the snapshot");
                               return snapshot->substr(request.offset, kSnapshotPartBytes);
                             });
  handlers.add<WriteSnapshot>(Access::kChange,
                              [snapshot](AgentSession&, const WriteSnapshot& request) -> Fallible<Done> {
                                if (request.offset > snapshot->size())
                                  return failure("the offset is beyond the snapshot");
                                snapshot->replace(request.offset, std::string::npos, request.bytes);
                                return Done{};
                              });
  handlers.add<StageSnapshot>(Access::kChange, [snapshot](AgentSession& session, const StageSnapshot& request) {
    return stage_snapshot(session.host, request, *snapshot);
  });
}

}  // namespace kz::deploy
