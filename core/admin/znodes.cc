#include "core/admin/znodes.h"

#include <fmt/format.h>
#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "core/admin/client.h"

namespace kz::admin {
namespace {

std::unexpected<ZnodeError> znode_failure(zk::KeeperCode code, std::string path) {
  return std::unexpected(ZnodeError{code, std::move(path)});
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
  return full_path.contains("/config/users/") || full_path.contains("/config/brokers/") ||
         full_path.contains("/delegation_token/tokens/");
}

std::string child_path(const std::string& parent, const std::string& name) {
  return (parent == "/" ? parent : parent + "/") + name;
}

Task<ZnodeResult<Znode>> get_znode(client::ZkClient& zookeeper, std::string path) {
  Future<ZnodeResult<Znode>> result;
  zookeeper.get(
      path, nullptr,
      [path, done = result.callback()](zk::KeeperCode code, std::optional<std::string> data, const zk::Stat& stat) {
        if (code != zk::KeeperCode::kOk) return done(znode_failure(code, path));
        done(Znode{std::move(data), stat});
      });
  co_return co_await result;
}

Task<ZnodeResult<zk::AclList>> get_znode_acl(client::ZkClient& zookeeper, std::string path) {
  Future<ZnodeResult<zk::AclList>> result;
  zookeeper.get_acl(path, [path, done = result.callback()](zk::KeeperCode code, zk::AclList acl, const zk::Stat&) {
    if (code != zk::KeeperCode::kOk) return done(znode_failure(code, path));
    done(std::move(acl));
  });
  co_return co_await result;
}

Task<ZnodeResult<std::vector<std::string>>> list_znode_children(client::ZkClient& zookeeper, std::string path) {
  Future<ZnodeResult<std::vector<std::string>>> result;
  zookeeper.children(
      path, nullptr,
      [path, done = result.callback()](zk::KeeperCode code, std::vector<std::string> names, const zk::Stat&) {
        if (code != zk::KeeperCode::kOk) return done(znode_failure(code, path));
        std::ranges::sort(names);
        done(std::move(names));
      });
  co_return co_await result;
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
    KZ_ADMIN_TRY(const auto names, list_znode_children(zookeeper, paths[i]));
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
