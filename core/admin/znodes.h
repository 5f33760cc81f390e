// Awaitable operations on a ZooKeeper tree, for the console and the tools. Tools run them through BlockingZkClient.
// Paths must be valid, and are relative to the client's chroot. With `watch`, a read sets a watch for the client's
// default watcher. Version -1 matches any version.
#pragma once
#include <boost/json/value_from.hpp>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/task.h"
#include "core/client/zk/zk_client.h"

namespace kz::admin {

// Not a Failure, because callers branch on ZooKeeper's error code.
struct ZnodeError {
  zk::KeeperCode code = zk::KeeperCode::kSystemError;
  std::string path{};
};

template <class T>
using ZnodeResult = std::expected<T, ZnodeError>;

// Returns kOk, or the code of the error.
template <class T>
zk::KeeperCode znode_code(const ZnodeResult<T>& result) {
  return result ? zk::KeeperCode::kOk : result.error().code;
}

struct ZnodeStat {
  std::string path{};
  zk::Stat stat{};
};
// The keys of `kz zk-cli stat -o json`.
void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ZnodeStat& node);

struct Znode {
  std::optional<std::string> data{};
  zk::Stat stat{};
};

struct ZnodeChildren {
  std::vector<std::string> names{};  // in the server's order
  zk::Stat stat{};
};

struct ZnodeAcl {
  zk::AclList entries{};
  zk::Stat stat{};
};

// Whether Kafka stores SCRAM credentials, encoded passwords or delegation tokens at this path, under any chroot.
bool znode_holds_secrets(std::string_view full_path);

std::string child_path(const std::string& parent, const std::string& name);

Task<ZnodeResult<Znode>> get_znode(client::ZkClient& zookeeper, std::string path, bool watch);
Task<ZnodeResult<zk::Stat>> stat_znode(client::ZkClient& zookeeper, std::string path, bool watch);
Task<ZnodeResult<ZnodeChildren>> get_znode_children(client::ZkClient& zookeeper, std::string path, bool watch);
Task<ZnodeResult<ZnodeAcl>> get_znode_acl(client::ZkClient& zookeeper, std::string path);
// Returns the created path, which differs from `path` for a sequential znode. Not for containers or znodes with a TTL.
Task<ZnodeResult<std::string>> create_znode(client::ZkClient& zookeeper, std::string path,
                                            std::optional<std::string> data, zk::AclList acl, zk::CreateMode mode);
Task<ZnodeResult<zk::Stat>> set_znode(client::ZkClient& zookeeper, std::string path, std::string data, int32_t version);
Task<ZnodeResult<zk::Stat>> set_znode_acl(client::ZkClient& zookeeper, std::string path, zk::AclList acl,
                                          int32_t version);
Task<ZnodeResult<void>> delete_znode(client::ZkClient& zookeeper, std::string path, int32_t version);
// Completes when the server has caught up with the leader.
Task<ZnodeResult<void>> sync_znode(client::ZkClient& zookeeper, std::string path);

// Returns the names, sorted.
Task<ZnodeResult<std::vector<std::string>>> list_znode_children(client::ZkClient& zookeeper, std::string path);
// Pipelines the requests. Omits znodes that do not exist or may not be read.
Task<ZnodeResult<std::vector<ZnodeStat>>> stat_znodes(client::ZkClient& zookeeper, std::vector<std::string> paths);
// Returns the path and its descendants, parents first. Stops as soon as there are more than `count_max`.
Task<ZnodeResult<std::vector<std::string>>> list_znode_subtree(client::ZkClient& zookeeper, std::string path,
                                                               size_t count_max);
// Applies all operations or none. The error names the first operation that failed.
Task<ZnodeResult<void>> change_znodes(client::ZkClient& zookeeper, std::vector<client::ZkClient::Op> operations);

}  // namespace kz::admin
