#include "core/admin/znodes.h"

#include <fmt/format.h>
#include <algorithm>
#include <boost/json.hpp>
#include <utility>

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

}  // namespace

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ZnodeStat& node) {
  const auto id = [](int64_t v) { return boost::json::value(fmt::format("{:#x}", static_cast<uint64_t>(v))); };
  const zk::Stat& s = node.stat;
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
}

bool znode_holds_secrets(std::string_view full_path) {
  return full_path.contains("/config/users/") || full_path.contains("/config/users-declared/") ||
         full_path.contains("/config/brokers/") || full_path.contains("/delegation_token/tokens/");
}

std::string child_path(const std::string& parent, const std::string& name) {
  return (parent == "/" ? parent : parent + "/") + name;
}

Task<ZnodeResult<Znode>> get_znode(client::ZkClient& zookeeper, std::string path, bool watch) {
  Future<ZnodeResult<Znode>> result;
  zookeeper.get(path, client::ZkClient::Watch::by_default(watch), znode_callback(result, path));
  co_return co_await result;
}

Task<ZnodeResult<zk::Stat>> stat_znode(client::ZkClient& zookeeper, std::string path, bool watch) {
  Future<ZnodeResult<zk::Stat>> result;
  zookeeper.exists(path, client::ZkClient::Watch::by_default(watch), znode_callback(result, path));
  co_return co_await result;
}

Task<ZnodeResult<ZnodeChildren>> get_znode_children(client::ZkClient& zookeeper, std::string path, bool watch) {
  Future<ZnodeResult<ZnodeChildren>> result;
  zookeeper.children(path, client::ZkClient::Watch::by_default(watch), znode_callback(result, path));
  co_return co_await result;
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
  using Response = std::pair<zk::KeeperCode, zk::Stat>;
  std::vector<Future<Response>> responses(paths.size());
  for (size_t i = 0; i < paths.size(); ++i) {
    zookeeper.exists(paths[i], nullptr, [done = responses[i].callback()](zk::KeeperCode code, const zk::Stat& stat) {
      done(Response(code, stat));
    });
  }
  std::vector<ZnodeStat> out;
  for (size_t i = 0; i < paths.size(); ++i) {
    Future<Response> pending = std::move(responses[i]);
    const Response response = co_await pending;
    if (response.first == zk::KeeperCode::kNoNode || response.first == zk::KeeperCode::kNoAuth) continue;
    if (response.first != zk::KeeperCode::kOk) co_return znode_failure(response.first, paths[i]);
    out.push_back({std::move(paths[i]), response.second});
  }
  co_return std::move(out);
}

Task<ZnodeResult<std::vector<std::string>>> list_znode_subtree(client::ZkClient& zookeeper, std::string path,
                                                               size_t count_max) {
  std::vector<std::string> paths(1, path);
  for (size_t i = 0; i < paths.size() && paths.size() <= count_max; ++i) {
    KZ_CO_TRY(const auto names, co_await list_znode_children(zookeeper, paths[i]));
    for (const std::string& name : names) paths.push_back(child_path(paths[i], name));
  }
  co_return std::move(paths);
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

}  // namespace kz::admin
