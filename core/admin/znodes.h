// Awaitable operations on a ZooKeeper tree. Paths must be valid, and are relative to the client's chroot.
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

struct ZnodeError {
  zk::KeeperCode code = zk::KeeperCode::kSystemError;
  std::string path{};
};

template <class T>
using ZnodeResult = std::expected<T, ZnodeError>;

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

// Whether Kafka stores SCRAM credentials, encoded passwords or delegation tokens at this path, under any chroot.
bool znode_holds_secrets(std::string_view full_path);

std::string child_path(const std::string& parent, const std::string& name);

Task<ZnodeResult<Znode>> get_znode(client::ZkClient& zookeeper, std::string path);
Task<ZnodeResult<zk::AclList>> get_znode_acl(client::ZkClient& zookeeper, std::string path);
// Returns the names, sorted.
Task<ZnodeResult<std::vector<std::string>>> list_znode_children(client::ZkClient& zookeeper, std::string path);
// Pipelines the requests. Omits znodes that do not exist or may not be read.
Task<ZnodeResult<std::vector<ZnodeStat>>> stat_znodes(client::ZkClient& zookeeper, std::vector<std::string> paths);
// Returns the path and its descendants, parents first. Stops as soon as there are more than `count_max`.
Task<ZnodeResult<std::vector<std::string>>> list_znode_subtree(client::ZkClient& zookeeper, std::string path,
                                                               size_t count_max);
// Applies all operations or none.
Task<ZnodeResult<void>> change_znodes(client::ZkClient& zookeeper, std::vector<client::ZkClient::Op> operations);

}  // namespace kz::admin
