#include "cmd/server/node_storage.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>

#include "cmd/process/wall_clock.h"
#include "cmd/server/embedded_zookeeper.h"
#include "core/base/error_text.h"
#include "core/kafka/znode/paths.h"
#include "core/kafka/znode/payloads.h"
#include "storage/kafka/meta_properties.h"
#include "storage/kafka/names.h"

namespace kz::server {
namespace {

constexpr std::string_view kApacheMetadataLog = "__cluster_metadata-0";

std::vector<std::string> entries_of(storage::FileSystem& fs, const std::string& dir) {
  return fs.list(dir).value_or(std::vector<std::string>());
}

bool has_metadata_store(storage::FileSystem& fs, const config::KraftNode& node) {
  return !entries_of(fs, metadata_store_path(node) + "/version-2").empty();
}

std::string lost_metadata_message(const config::KraftNode& node) {
  return fmt::format(
      "The metadata in {} is missing, and the partitions cannot be used without it. Correct metadata.log.dir and the "
      "order of log.dirs, or restore the directory from a backup. To start a new cluster, use empty directories",
      metadata_store_path(node));
}

// Returns nullopt if the directory is not formatted.
Fallible<std::optional<storage::MetaProperties>> read_node_directory(storage::FileSystem& fs, const std::string& dir) {
  if (std::ranges::count(entries_of(fs, dir), kApacheMetadataLog) > 0) {
    return failure(fmt::format("{} contains {}: {}", dir, kApacheMetadataLog, storage::kApacheKraftData));
  }
  if (!fs.exists(dir + "/" + storage::kMetaPropertiesName)) return std::nullopt;
  KZ_TRY(const storage::MetaProperties meta, storage::read_meta_properties(fs, {dir}));
  if (meta.embedded_zookeeper) return meta;
  return failure(
      fmt::format("{} belongs to a broker whose metadata is in an external ZooKeeper. To use this data, remove "
                  "process.roles and the controller listener, and set zookeeper.connect. Otherwise set log.dirs to an "
                  "empty directory",
                  dir));
}

// One transaction, so that a crash cannot leave a cluster id without its users.
broker::ZkRequest initial_znodes(const std::string& cluster_id, const std::vector<sasl::ScramUser>& users) {
  std::map<std::string, config::ConfigMap> credentials;
  for (const sasl::ScramUser& user : users) {
    credentials[user.name][std::string(sasl::scram_name(user.mechanism))] =
        sasl::encode_scram_credential(user.credential);
  }
  std::vector<broker::ZkOp> creates;
  for (const char* parent : {"/cluster", "/config", "/config/users"})
    creates.push_back(broker::ZkOp::create(parent, ""));
  creates.push_back(broker::ZkOp::create(zkpath::kClusterId, zkdata::encode_cluster_id(cluster_id)));
  for (const auto& [name, values] : credentials) {
    creates.push_back(
        broker::ZkOp::create(zkpath::config("users", zkpath::sanitize(name)), zkdata::encode_config(values)));
  }
  return broker::ZkRequest::multi(std::move(creates));
}

// Returns false if the metadata of this cluster already exists.
Fallible<bool> create_metadata_store(const std::string& path, const std::string& cluster_id,
                                     const std::vector<sasl::ScramUser>& users) {
  KZ_TRY(const auto zookeeper, EmbeddedZooKeeper::start(storage::posix_fs(), path));
  // The directory holds credentials. The group keeps its access, which containers with arbitrary user ids rely on. Some
  // mounted volumes have no permissions, so an error is not fatal.
  std::error_code ignored;
  std::filesystem::permissions(path, std::filesystem::perms::others_all, std::filesystem::perm_options::remove,
                               ignored);
  std::vector<broker::ZkRequest> requests;
  requests.push_back(initial_znodes(cluster_id, users));
  requests.push_back(broker::ZkRequest::get(zkpath::kClusterId));
  KZ_TRY(const auto results, zookeeper->run(std::move(requests)));
  const auto stored = zkdata::decode_cluster_id(results[1].data);
  if (!stored) {
    return failure(fmt::format("Cannot write the metadata in {}: {}", path, broker::zk_code_name(results[0].code)));
  }
  if (*stored == cluster_id) return results[0].ok();
  return failure(
      fmt::format("{} holds the metadata of cluster {}, not {}. Pass that cluster id, or use an empty directory", path,
                  *stored, cluster_id));
}

}  // namespace

std::string metadata_store_path(const config::KraftNode& node) {
  return node.metadata_dir + "/" + storage::kMetadataStoreName;
}

Fallible<NodeDirectories> inspect_node_storage(storage::FileSystem& fs, const config::KraftNode& node) {
  NodeDirectories out;
  for (const std::string& dir : node.dirs) {
    const std::string path = dir + "/" + storage::kMetaPropertiesName;
    if (const auto text = fs.read_file(path); !text && text.error().code != Errc::kNotFound) {
      if (dir != node.metadata_dir) continue;
      return failure(fmt::format("{} cannot be read", path), text.error());
    }

    KZ_TRY(const auto meta, read_node_directory(fs, dir));
    (meta ? out.formatted : out.unformatted).push_back(dir);
    if (!meta) continue;

    if (const BrokerId stored = meta->broker_id.value_or(-1); stored != node.id) {
      return failure(
          fmt::format("Stored node id {0} doesn't match the configured node id {1} in {2}. Set node.id={0}, or use an "
                      "empty directory",
                      stored, node.id, path));
    }
    if (!out.cluster_id.empty() && out.cluster_id != meta->cluster_id) {
      return failure(
          fmt::format("Invalid cluster.id in: {}. Expected {}, but read {}. Remove the directories of other clusters "
                      "from log.dirs",
                      path, out.cluster_id, meta->cluster_id));
    }
    out.cluster_id = meta->cluster_id;
  }
  return out;
}

Fallible<void> check_node_storage(storage::FileSystem& fs, const config::KraftNode& node) {
  KZ_TRY(const NodeDirectories found, inspect_node_storage(fs, node));
  if (!found.unformatted.empty()) {
    const std::string arguments = found.formatted.empty() ? "--cluster-id \"$(kz storage random-uuid)\""
                                                          : "--ignore-formatted --cluster-id " + found.cluster_id;
    return failure(fmt::format("{} is not formatted. Run: kz storage format{} {} --config FILE",
                               found.unformatted.front(), node.is_own_quorum ? "" : " --standalone", arguments));
  }
  if (!has_metadata_store(fs, node)) return failure(lost_metadata_message(node));
  return {};
}

Fallible<bool> format_node_storage(const config::KraftNode& node, const NodeDirectories& found,
                                   const std::string& cluster_id, const std::vector<sasl::ScramUser>& users) {
  storage::FileSystem& fs = storage::posix_fs();

  // New metadata would assign other topic ids and reuse producer ids.
  const auto has_partitions = [&fs](const std::string& dir) {
    return std::ranges::any_of(entries_of(fs, dir), [](const std::string& name) {
      return storage::parse_partition_directory(name).has_value();
    });
  };
  if (!has_metadata_store(fs, node) && std::ranges::any_of(node.dirs, has_partitions)) {
    return failure(lost_metadata_message(node));
  }

  const auto cannot_format = [](const std::string& dir, const Error& error) {
    return failure(
        fmt::format("Cannot format {}: {}. Use a directory that this user can write to", dir, error_text(error)));
  };
  for (const std::string& dir : found.unformatted) {
    if (const Status made = fs.create_directories_durably(dir); !made) return cannot_format(dir, made.error());
  }

  bool created = false;
  if (std::ranges::count(found.unformatted, node.metadata_dir) > 0) {
    KZ_TRY(created, create_metadata_store(metadata_store_path(node), cluster_id, users));
  }

  const storage::MetaProperties meta{node.id, cluster_id, true};
  for (const std::string& dir : found.unformatted) {
    if (const Status wrote = storage::write_meta_properties(fs, {dir}, meta, wall_ms()); !wrote) {
      return cannot_format(dir, wrote.error());
    }
  }
  return created;
}

}  // namespace kz::server
