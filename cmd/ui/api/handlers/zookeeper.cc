#include <fmt/format.h>
#include <algorithm>
#include <boost/json.hpp>
#include <ranges>
#include <utility>

#include "cmd/ui/api/handlers/handlers.h"
#include "cmd/zk_client/zk_cli_text.h"
#include "core/broker/zk/znode_acl.h"
#include "core/bytes/base64.h"
#include "core/text/join.h"
#include "core/text/utf8.h"
#include "core/zk/protocol/path.h"

namespace kz::cmd::ui {
namespace {

using Op = client::ZkClient::Op;

// ZooKeeper closes the connection after a request above jute.maxbuffer, which is 1 MB by default.
constexpr size_t kZnodeDataBytesMax = 1'000'000;
constexpr size_t kDeletedZnodesMax = 10'000;
// A deletion is atomic if it fits one request. Each operation takes this much in addition to its path.
constexpr size_t kDeleteRequestBytesMax = 900'000, kDeleteOverheadBytes = 20;

std::string read_path(Input& input) {
  std::string path = input.text("path");
  input.require(zk::path_valid(path), "path is invalid:", zk::path_problem(path));
  return path;
}

std::string read_znode_data(Input& body, bool required) {
  auto data = body.maybe_data("data");
  body.require(data || !required, "data", "is required");
  if (body.maybe_choice("encoding", {"utf-8", "base64"}) == size_t{1} && data) {
    data = from_base64(*data);
    body.require(data.has_value(), "data", "must be base64");
  }
  body.require(!data || data->size() <= kZnodeDataBytesMax, "data", "must have at most 1,000,000 bytes");
  return data.value_or("");
}

Task<ApiResult<std::shared_ptr<client::ZkClient>>> connect_to_zookeeper(Call& call) {
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  co_return co_await call.cluster->zookeeper();
}

Task<void> warn_of_metadata(Call& call, client::ZkClient& zookeeper, std::vector<std::string> paths) {
  if (!co_await admin::znodes_hold_metadata(zookeeper, std::move(paths))) co_return;
  call.change.warnings.emplace_back(admin::kMetadataWarning);
}

Task<ApiResult<void>> check_editable(Call& call, client::ZkClient& zookeeper, std::string path) {
  if (co_await admin::znode_holds_secrets(zookeeper, path)) {
    co_return api_failure(ApiErrc::kForbidden, path + " holds credentials and cannot be edited here",
                          "change users and broker configurations on their own pages");
  }
  std::vector<std::string> paths(1, path);
  co_await warn_of_metadata(call, zookeeper, std::move(paths));
  co_return ApiResult<void>();
}

std::string parent_of(const std::string& path) { return std::string(zk::shown(zk::parent_path(path))); }

// Only the size, because the audit log must not contain data.
std::string size_text(size_t bytes) { return fmt::format("{} bytes", bytes); }

// Adds the data to a zk-cli command. Returns false if an argument cannot carry it.
bool add_data_word(ShellCommand& command, const std::string& data) {
  if (data.contains('\0')) return false;
  if (data.starts_with('-')) command.word("--");
  command.word(data);
  return true;
}

json::value acl_rows(const zk::AclList& acl) {
  json::array rows;
  for (const zk::Acl& entry : acl) {
    // A digest id is "user:hash of the password".
    const std::string id =
        entry.id.scheme == "digest" ? entry.id.id.substr(0, entry.id.id.find(':')) + ":x" : entry.id.id;
    rows.push_back(json::object{{"scheme", entry.id.scheme}, {"id", id}, {"permissions", perm_letters(entry.perms)}});
  }
  return rows;
}

std::unexpected<admin::ZnodeError> znode_error(zk::KeeperCode code, const std::string& path) {
  return std::unexpected(admin::ZnodeError{code, path});
}

// Deletes children before their parents, and only the versions that were listed.
Task<ApiResult<void>> delete_subtree(Call& call, client::ZkClient& zookeeper, std::vector<admin::ZnodeStat> nodes) {
  for (const size_t total = nodes.size(); !nodes.empty();) {
    const size_t done = total - nodes.size();
    std::vector<Op> operations;
    for (size_t bytes = 0; !nodes.empty(); nodes.pop_back()) {
      bytes += zookeeper.full(nodes.back().path).size() + kDeleteOverheadBytes;
      if (bytes > kDeleteRequestBytesMax && !operations.empty()) break;
      operations.push_back(Op::remove(nodes.back().path, nodes.back().stat->version));
    }
    const auto deleted = co_await admin::change_znodes(zookeeper, std::move(operations));
    if (deleted) continue;
    call.needs_on_znode("DELETE", parent_of(deleted.error().path));
    ApiError error = deleted.error();
    // Without a response, the last request may have been applied too.
    const char* bound = error.code == ApiErrc::kClusterUnreachable ? "At least " : "";
    error.message += fmt::format(". {}{} of the {} znodes were deleted.", bound, done, total);
    co_return std::unexpected(std::move(error));
  }
  co_return ApiResult<void>();
}

}  // namespace

Response get_ensemble(Call& call) {
  KZ_CO_RETURN_IF_ERROR(call.check_input());
  KZ_CO_TRY(const auto ensemble, co_await call.cluster->ensemble.get());
  json::array servers;
  for (const admin::ZooKeeperHealth& each : ensemble->servers) {
    servers.push_back(json::object{{"address", each.address},
                                   {"mode", each.mode.empty() ? json::value() : json::value(each.mode)},
                                   {"error", each.error.empty() ? json::value() : json::value(each.error)},
                                   {"statistics", json::value_from(each.statistics)}});
  }
  co_return json::object{{"connect", ensemble->connect}, {"servers", std::move(servers)}};
}

Response get_znode_children(Call& call) {
  const std::string path = read_path(call.query);
  const Page page(call.query);
  KZ_CO_TRY(const auto zookeeper, co_await connect_to_zookeeper(call));
  call.needs_on_znode("READ", path);
  KZ_CO_TRY(auto names, co_await admin::list_znode_children(*zookeeper, path));
  std::erase_if(names, [&page](const std::string& name) { return !page.matches(name); });
  std::ranges::stable_partition(names, [&page](const std::string& name) { return page.is_filter(name); });
  std::vector<std::string> paths;
  for (const std::string& name : page.slice(names)) paths.push_back(admin::child_path(path, name));
  KZ_CO_TRY(const auto stats, co_await admin::stat_znodes(*zookeeper, std::move(paths)));
  json::array readable, unreadable;
  for (const admin::ZnodeStat& node : stats) {
    node.stat ? readable.push_back(json::value_from(node)) : unreadable.push_back(json::value(node.path));
  }
  json::value out = Page::result(names.size(), std::move(readable));
  out.get_object()["unreadable"] = std::move(unreadable);
  co_return std::move(out);
}

Response get_znode(Call& call) {
  const std::string path = read_path(call.query);
  KZ_CO_TRY(const auto zookeeper, co_await connect_to_zookeeper(call));
  call.needs_on_znode("READ", path);
  KZ_CO_TRY(auto node, co_await admin::get_znode(*zookeeper, path, false));
  const auto acl = co_await admin::get_znode_acl(*zookeeper, path);
  const bool secret = co_await admin::znode_holds_secrets(*zookeeper, path);
  if (secret) node.data.reset();
  const bool binary = node.data && valid_utf8(*node.data) != *node.data;
  if (binary) node.data = to_base64(*node.data);
  json::object out{{"stat", json::value_from(admin::ZnodeStat{path, node.stat})},
                   {"data", json::value_from(node.data)},
                   {"encoding", binary ? "base64" : "utf-8"},
                   {"secret", secret},
                   {"acl", acl ? acl_rows(acl->entries) : json::value()}};
  co_return std::move(out);
}

Response create_znode(Call& call) {
  const std::string path = read_path(call.body), data = read_znode_data(call.body, false);
  KZ_CO_TRY(const auto zookeeper, co_await connect_to_zookeeper(call));
  call.change.summary = "Create znode " + path;
  KZ_CO_RETURN_IF_ERROR(co_await check_editable(call, *zookeeper, path));
  const auto parent = co_await admin::stat_znode(*zookeeper, parent_of(path), false);
  if (admin::znode_code(parent) == zk::KeeperCode::kNoNode) co_return std::unexpected(parent.error());
  const auto existing = co_await admin::get_znode(*zookeeper, path, false);
  if (existing && existing->data == data && !call.basis.empty()) co_return call.change_result();  // a repeated Apply
  if (existing) co_return znode_error(zk::KeeperCode::kNodeExists, path);
  KZ_CO_RETURN_IF_ERROR(call.based_on("znode " + path, "absent"));
  // With a login, the znode is protected as the brokers protect theirs.
  const zk::AclList acl = broker::znode_acl(path, call.cluster->settings.zookeeper.sasl.has_value());
  const std::string acl_text = join(acl, ",", [](const zk::Acl& entry) {
    return fmt::format("{}:{}:{}", entry.id.scheme, entry.id.id, perm_letters(entry.perms));
  });
  call.change.add(path, std::nullopt, size_text(data.size()));
  ShellCommand command = call.cluster->zookeeper_command().word("create").word(path);
  if (add_data_word(command, data)) call.change.add_command(acl == zk::open_acl() ? command : command.word(acl_text));
  call.needs_on_znode("CREATE", parent_of(path));
  std::vector<Op> operations(1, Op::create(path, data, acl));
  if (!call.dry_run) KZ_CO_RETURN_IF_ERROR(co_await admin::change_znodes(*zookeeper, std::move(operations)));
  co_return call.change_result();
}

Response set_znode(Call& call) {
  const std::string path = read_path(call.body), data = read_znode_data(call.body, true);
  const int32_t version = call.body.id("version");
  const auto read_mzxid = call.body.maybe_text("mzxid");
  KZ_CO_TRY(const auto zookeeper, co_await connect_to_zookeeper(call));
  call.change.summary = "Set the data of znode " + path;
  KZ_CO_RETURN_IF_ERROR(co_await check_editable(call, *zookeeper, path));
  call.needs_on_znode("READ", path);
  KZ_CO_TRY(const auto node, co_await admin::get_znode(*zookeeper, path, false));
  // The version alone does not tell a znode from one that was deleted and created again.
  const std::string mzxid = fmt::format("{:#x}", node.stat.mzxid);
  const bool outdated = read_mzxid.value_or(mzxid) != mzxid;
  if (outdated && node.data == data && !call.dry_run) co_return call.change_result();  // a repeated Apply
  if (outdated || node.stat.version != version) co_return znode_error(zk::KeeperCode::kBadVersion, path);
  call.change.apply["mzxid"] = mzxid;
  call.change.add(path, size_text(static_cast<size_t>(node.stat.data_length)), size_text(data.size()));
  ShellCommand command = call.cluster->zookeeper_command().word("set").option("-v", std::to_string(version)).word(path);
  if (add_data_word(command, data)) call.change.add_command(command);
  call.needs_on_znode("WRITE", path);
  std::vector<Op> operations(1, Op::set(path, data, version));
  if (!call.dry_run) KZ_CO_RETURN_IF_ERROR(co_await admin::change_znodes(*zookeeper, std::move(operations)));
  co_return call.change_result();
}

Response delete_znode(Call& call) {
  const std::string path = read_path(call.body);
  const auto version = static_cast<int32_t>(call.body.maybe_integer("version", 0, INT32_MAX).value_or(-1));
  const bool recursive = call.body.flag("recursive");
  KZ_CO_TRY(const auto zookeeper, co_await connect_to_zookeeper(call));
  call.change.summary = "Delete znode " + path;
  if (path == "/" || zk::special_path(zookeeper->full(path)))
    co_return api_failure(ApiErrc::kInvalidRequest, path + " cannot be deleted");
  call.needs_on_znode("READ", path);
  auto listed = co_await admin::list_znode_subtree(*zookeeper, path, recursive ? kDeletedZnodesMax : 1);
  if (admin::znode_code(listed) == zk::KeeperCode::kNoNode && !call.basis.empty())
    co_return call.change_result();  // a repeated Apply
  KZ_CO_TRY(auto nodes, std::move(listed));
  if (version >= 0 && nodes[0].stat->version != version) co_return znode_error(zk::KeeperCode::kBadVersion, path);
  if (!recursive && nodes.size() > 1) co_return znode_error(zk::KeeperCode::kNotEmpty, path);
  if (nodes.size() > kDeletedZnodesMax) {
    co_return api_failure(ApiErrc::kInvalidRequest,
                          fmt::format("{} has more than {} descendants", path, kDeletedZnodesMax),
                          "use `kz zk-cli deleteall`");
  }
  KZ_CO_RETURN_IF_ERROR(call.based_on(path, admin::subtree_state(nodes)));
  if (nodes.size() > 1) call.change.summary += fmt::format(" and its {} descendant(s)", nodes.size() - 1);
  std::vector<std::string> paths;
  for (const admin::ZnodeStat& node : nodes) {
    call.needs_on_znode("READ", node.path);
    if (!node.stat) co_return znode_error(zk::KeeperCode::kNoAuth, node.path);
    call.change.add(paths.emplace_back(node.path), "a znode", std::nullopt);
  }
  co_await warn_of_metadata(call, *zookeeper, std::move(paths));
  ShellCommand command = call.cluster->zookeeper_command().word(recursive ? "deleteall" : "delete");
  if (!recursive && version >= 0) command.option("-v", std::to_string(version));
  call.change.add_command(command.word(path));
  if (!call.dry_run) KZ_CO_RETURN_IF_ERROR(co_await delete_subtree(call, *zookeeper, std::move(nodes)));
  co_return call.change_result();
}

}  // namespace kz::cmd::ui
