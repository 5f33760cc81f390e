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
  std::optional<zk::Stat> stat{};  // nullopt if the client may not read the znode
};
// The keys of `kz zk-cli stat -o json`. Without a stat, all but the path are null.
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

std::string child_path(const std::string& parent, const std::string& name);

Task<ZnodeResult<Znode>> get_znode(client::ZkClient& zookeeper, std::string path, bool watch);
Task<ZnodeResult<zk::Stat>> stat_znode(client::ZkClient& zookeeper, std::string path, bool watch);
Task<ZnodeResult<ZnodeChildren>> get_znode_children(client::ZkClient& zookeeper, std::string path, bool watch);
// Like get_znode_children(), but sends the request at once.
Future<ZnodeResult<ZnodeChildren>> request_znode_children(client::ZkClient& zookeeper, const std::string& path,
                                                          bool watch);
// Pipelines the requests.
Task<std::vector<ZnodeResult<Znode>>> get_znodes(client::ZkClient& zookeeper, std::vector<std::string> paths);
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
// Pipelines the requests. Omits znodes that do not exist.
Task<ZnodeResult<std::vector<ZnodeStat>>> stat_znodes(client::ZkClient& zookeeper, std::vector<std::string> paths);
// Returns the path and its descendants in the order of `ls -R`, parents first. It lacks what lies below a znode that
// the client may not read. Stops as soon as there are more than `count_max`, and then some stats are missing.
Task<ZnodeResult<std::vector<ZnodeStat>>> list_znode_subtree(client::ZkClient& zookeeper, std::string path,
                                                             size_t count_max);
// "3 znodes, last changed at zxid 0x2a". Each creation, deletion and change of data in the subtree changes this text.
std::string subtree_state(const std::vector<ZnodeStat>& subtree);
// Applies all operations or none. The error names the first operation that failed.
Task<ZnodeResult<void>> change_znodes(client::ZkClient& zookeeper, std::vector<client::ZkClient::Op> operations);

// These two recognize a Kafka cluster under any chroot, and tell it from an application that uses the same names.
// Whether Kafka stores SCRAM credentials, encoded passwords or delegation tokens at this path.
Task<bool> znode_holds_secrets(client::ZkClient& zookeeper, std::string path);
// Whether a cluster depends on any of these znodes.
Task<bool> znodes_hold_metadata(client::ZkClient& zookeeper, std::vector<std::string> paths);
inline constexpr const char* kMetadataWarning =
    "This is Kafka's own metadata. Changing it can make topics, ACLs or the whole cluster unusable.";

// The address in the brokers' zookeeper.connect can lead elsewhere from this machine, as localhost does. Returns
// whether this ZooKeeper has the cluster with this id at the client's chroot. Use it only if it does.
Task<ZnodeResult<bool>> zookeeper_has_cluster(client::ZkClient& zookeeper, std::string cluster_id);

}  // namespace kz::admin
