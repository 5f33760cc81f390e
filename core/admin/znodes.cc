#include "core/admin/znodes.h"

#include <fmt/format.h>
#include <algorithm>
#include <boost/json.hpp>
#include <set>
#include <span>
#include <utility>

#include "core/admin/znode_walk.h"
#include "core/kafka/znode/paths.h"
#include "core/kafka/znode/payloads.h"

namespace kz::admin {
namespace {

std::unexpected<ZnodeError> znode_failure(zk::KeeperCode code, std::string path) {
  return std::unexpected(ZnodeError{code, std::move(path)});
}

// Returns a callback for ZkClient that completes `result` with the error, or with a T made of the response's values.
template <class T>
auto znode_callback(Future<ZnodeResult<T>>& result, const std::string& path) {
  return [path, done = result.callback()](zk::KeeperCode code, auto... values) {
    if (code != zk::KeeperCode::kOk) return done(znode_failure(code, path));
    done(ZnodeResult<T>(std::in_place, std::move(values)...));
  };
}

Future<ZnodeResult<Znode>> request_znode(client::ZkClient& zookeeper, const std::string& path, bool watch) {
  Future<ZnodeResult<Znode>> result;
  zookeeper.get(path, client::ZkClient::Watch::by_default(watch), znode_callback(result, path));
  return result;
}

constexpr const char* kSecretDirectories[] = {"/config/users/", "/config/users-declared/", "/config/brokers/",
                                              "/delegation_token/tokens/"};
constexpr const char* kMetadataDirectories[] = {"/brokers/ids/",        "/brokers/topics/",          "/brokers/seqid/",
                                                "/cluster/id/",         "/config/brokers/",          "/config/topics/",
                                                "/config/users/",       "/controller_epoch/",        "/kafka-acl/",
                                                "/kafka-acl-extended/", "/latest_producer_id_block/"};
// Brokers create both. A tool that adds a user before the first broker starts creates the second.
constexpr const char* kClusterMarks[] = {zkpath::kBrokerIds, zkpath::kConfigChanges};

// Whether a path leads through one of these directories of a cluster. If in doubt, it does.
Task<bool> in_cluster_directory(client::ZkClient& zookeeper, std::vector<std::string> full_paths,
                                std::span<const char* const> directories) {
  const std::string top = zookeeper.full("/");
  const size_t chroot_size = top == "/" ? 0 : top.size();
  std::set<std::string> roots;
  for (const std::string& path : full_paths) {
    for (const char* directory : directories) {
      for (size_t at = path.find(directory); at != std::string::npos; at = path.find(directory, at + 1)) {
        if (at < chroot_size) co_return true;
        roots.insert(path.substr(chroot_size, at - chroot_size));
      }
    }
  }
  for (const std::string& root : roots) {
    for (const char* mark : kClusterMarks) {
      const auto found = co_await stat_znode(zookeeper, root + mark, false);
      if (znode_code(found) != zk::KeeperCode::kNoNode) co_return true;
    }
  }
  co_return false;
}

}  // namespace

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ZnodeStat& node) {
  const auto id = [](int64_t v) { return boost::json::value(fmt::format("{:#x}", static_cast<uint64_t>(v))); };
  const zk::Stat s = node.stat.value_or(zk::Stat());
  json = boost::json::object{{"path", node.path},
                             {"num_children", s.num_children},
                             {"data_length", s.data_length},
                             {"version", s.version},
                             {"mtime", s.mtime},
                             {"ephemeral_owner", s.ephemeral_owner == 0 ? boost::json::value() : id(s.ephemeral_owner)},
                             {"ctime", s.ctime},
                             {"czxid", id(s.czxid)},
                             {"mzxid", id(s.mzxid)},
                             {"pzxid", id(s.pzxid)},
                             {"cversion", s.cversion},
                             {"aversion", s.aversion}};
  for (auto& member : json.get_object()) {
    if (!node.stat && member.key() != "path") member.value() = nullptr;
  }
}

std::string child_path(const std::string& parent, const std::string& name) {
  return (parent == "/" ? parent : parent + "/") + name;
}

Task<ZnodeResult<Znode>> get_znode(client::ZkClient& zookeeper, std::string path, bool watch) {
  co_return co_await request_znode(zookeeper, path, watch);
}

Task<ZnodeResult<zk::Stat>> stat_znode(client::ZkClient& zookeeper, std::string path, bool watch) {
  Future<ZnodeResult<zk::Stat>> result;
  zookeeper.exists(path, client::ZkClient::Watch::by_default(watch), znode_callback(result, path));
  co_return co_await result;
}

Task<ZnodeResult<ZnodeChildren>> get_znode_children(client::ZkClient& zookeeper, std::string path, bool watch) {
  co_return co_await request_znode_children(zookeeper, path, watch);
}

Future<ZnodeResult<ZnodeChildren>> request_znode_children(client::ZkClient& zookeeper, const std::string& path,
                                                          bool watch) {
  Future<ZnodeResult<ZnodeChildren>> result;
  zookeeper.children(path, client::ZkClient::Watch::by_default(watch), znode_callback(result, path));
  return result;
}

Task<std::vector<ZnodeResult<Znode>>> get_znodes(client::ZkClient& zookeeper, std::vector<std::string> paths) {
  std::vector<Future<ZnodeResult<Znode>>> responses;
  for (const std::string& path : paths) responses.push_back(request_znode(zookeeper, path, false));
  std::vector<ZnodeResult<Znode>> nodes;
  for (Future<ZnodeResult<Znode>>& response : responses) nodes.push_back(co_await response);
  co_return std::move(nodes);
}

Task<ZnodeResult<ZnodeAcl>> get_znode_acl(client::ZkClient& zookeeper, std::string path) {
  Future<ZnodeResult<ZnodeAcl>> result;
  zookeeper.get_acl(path, znode_callback(result, path));
  co_return co_await result;
}

Task<ZnodeResult<std::string>> create_znode(client::ZkClient& zookeeper, std::string path,
                                            std::optional<std::string> data, zk::AclList acl, zk::CreateMode mode) {
  Future<ZnodeResult<std::string>> result;
  zookeeper.create(path, std::move(data), std::move(acl), static_cast<int32_t>(mode), znode_callback(result, path));
  co_return co_await result;
}

Task<ZnodeResult<zk::Stat>> set_znode(client::ZkClient& zookeeper, std::string path, std::string data,
                                      int32_t version) {
  Future<ZnodeResult<zk::Stat>> result;
  zookeeper.set(path, std::move(data), version, znode_callback(result, path));
  co_return co_await result;
}

Task<ZnodeResult<zk::Stat>> set_znode_acl(client::ZkClient& zookeeper, std::string path, zk::AclList acl,
                                          int32_t version) {
  Future<ZnodeResult<zk::Stat>> result;
  zookeeper.set_acl(path, std::move(acl), version, znode_callback(result, path));
  co_return co_await result;
}

Task<ZnodeResult<void>> delete_znode(client::ZkClient& zookeeper, std::string path, int32_t version) {
  Future<ZnodeResult<void>> result;
  zookeeper.remove(path, version, znode_callback(result, path));
  co_return co_await result;
}

Task<ZnodeResult<void>> sync_znode(client::ZkClient& zookeeper, std::string path) {
  Future<ZnodeResult<void>> result;
  zookeeper.sync(path, znode_callback(result, path));
  co_return co_await result;
}

Task<ZnodeResult<std::vector<std::string>>> list_znode_children(client::ZkClient& zookeeper, std::string path) {
  KZ_CO_TRY(auto children, co_await get_znode_children(zookeeper, path, false));
  std::ranges::sort(children.names);
  co_return std::move(children.names);
}

Task<ZnodeResult<std::vector<ZnodeStat>>> stat_znodes(client::ZkClient& zookeeper, std::vector<std::string> paths) {
  std::vector<Future<ZnodeResult<zk::Stat>>> responses(paths.size());
  for (size_t i = 0; i < paths.size(); ++i) zookeeper.exists(paths[i], nullptr, znode_callback(responses[i], paths[i]));
  std::vector<ZnodeStat> out;
  for (size_t i = 0; i < paths.size(); ++i) {
    Future<ZnodeResult<zk::Stat>> pending = std::move(responses[i]);
    const ZnodeResult<zk::Stat> stat = co_await pending;
    if (znode_code(stat) == zk::KeeperCode::kNoNode) continue;
    if (!stat && stat.error().code != zk::KeeperCode::kNoAuth) co_return std::unexpected(stat.error());
    out.push_back({std::move(paths[i]), stat ? std::optional(*stat) : std::nullopt});
  }
  co_return std::move(out);
}

Task<ZnodeResult<std::vector<ZnodeStat>>> list_znode_subtree(client::ZkClient& zookeeper, std::string path,
                                                             size_t count_max) {
  std::vector<ZnodeStat> nodes(1);
  nodes[0].path = std::move(path);
  ZnodeWalk walk(nodes[0].path, false, std::min(count_max, ZnodeWalk::kAheadMax));
  for (std::vector<size_t> unlisted(1, 0); !unlisted.empty() && nodes.size() <= count_max;) {
    const size_t index = unlisted.back(), first_child = nodes.size();
    unlisted.pop_back();
    if (!walk.ready()) co_await walk.read_ahead(zookeeper);
    const auto children = walk.take().children;
    if (children) {
      nodes[index].stat = children->stat;
      for (const std::string& name : children->names) nodes.push_back({child_path(nodes[index].path, name)});
      for (size_t i = nodes.size(); i > first_child; --i) unlisted.push_back(i - 1);
    } else if (index > 0 && children.error().code == zk::KeeperCode::kNoNode) {
      nodes[index].path.clear();  // deleted since it was listed
    } else if (index == 0 || children.error().code != zk::KeeperCode::kNoAuth) {
      co_return std::unexpected(children.error());
    }
  }
  if (nodes.size() <= count_max) std::erase_if(nodes, [](const ZnodeStat& node) { return node.path.empty(); });
  co_return std::move(nodes);
}

std::string subtree_state(const std::vector<ZnodeStat>& subtree) {
  int64_t zxid = 0;
  for (const ZnodeStat& node : subtree) {
    if (node.stat) zxid = std::max({zxid, node.stat->mzxid, node.stat->pzxid});
  }
  return fmt::format("{} znode{}, last changed at zxid {:#x}", subtree.size(), subtree.size() == 1 ? "" : "s", zxid);
}

Task<ZnodeResult<void>> change_znodes(client::ZkClient& zookeeper, std::vector<client::ZkClient::Op> operations) {
  std::vector<std::string> paths;
  for (const client::ZkClient::Op& operation : operations) paths.push_back(operation.path);
  Future<ZnodeResult<void>> result;
  zookeeper.multi(
      std::move(operations),
      [paths, done = result.callback()](zk::KeeperCode code, const std::vector<client::ZkClient::OpResult>& results) {
        for (size_t i = 0; i < std::min(results.size(), paths.size()); ++i) {
          if (results[i].err != zk::KeeperCode::kOk) return done(znode_failure(results[i].err, paths[i]));
        }
        if (code != zk::KeeperCode::kOk) return done(znode_failure(code, paths.empty() ? "" : paths[0]));
        done(ZnodeResult<void>());
      });
  co_return co_await result;
}

Task<bool> znode_holds_secrets(client::ZkClient& zookeeper, std::string path) {
  return in_cluster_directory(zookeeper, {zookeeper.full(path)}, kSecretDirectories);
}

Task<bool> znodes_hold_metadata(client::ZkClient& zookeeper, std::vector<std::string> paths) {
  for (std::string& path : paths) path = zookeeper.full(path) + "/";
  return in_cluster_directory(zookeeper, std::move(paths), kMetadataDirectories);
}

Task<ZnodeResult<bool>> zookeeper_has_cluster(client::ZkClient& zookeeper, std::string cluster_id) {
  const auto node = co_await get_znode(zookeeper, zkpath::kClusterId, false);
  if (znode_code(node) == zk::KeeperCode::kNoNode) co_return false;
  if (!node) co_return std::unexpected(node.error());
  const auto found = zkdata::decode_cluster_id(node->data.value_or(""));
  co_return found && *found == cluster_id;
}

}  // namespace kz::admin
