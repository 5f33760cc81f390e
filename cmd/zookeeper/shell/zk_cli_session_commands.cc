// zk-cli's commands on the session and the ensemble. Source: AddAuthCommand, AddWatchCommand, CloseCommand,
// GetAllChildrenNumberCommand, GetConfigCommand, GetEphemeralsCommand, ReconfigCommand, RemoveWatchesCommand,
// SyncCommand, VersionCommand, WhoAmICommand @ release-3.8.0.
#include <cctype>

#include "cmd/environment/config_file.h"
#include "cmd/process/release.h"
#include "cmd/zk_client/zk_cli_text.h"
#include "cmd/zookeeper/shell/zk_cli_commands.h"
#include "core/text/java_hash_order.h"
#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/properties.h"
#include "core/text/text.h"
#include "core/text/utf8.h"
#include "core/zk/config/quorum_config.h"
#include "core/zk/protocol/path.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

using zk::KeeperCode;
using zk::OpCode;

// Returns the configuration version and the client addresses, e.g. "2b00000001 host:port,host:port". The servers are in
// the iteration order of java.util.Properties.
std::string client_config(std::string_view text) {
  const auto parsed = parse_properties(text);
  if (!parsed) return " ";
  const auto map = to_map(*parsed);
  const std::vector<std::pair<std::string, std::string>> entries(map.begin(), map.end());
  std::vector<uint32_t> hashes;
  for (const auto& [key, value] : entries) hashes.push_back(java_hash(key));
  size_t capacity = 16;
  while (entries.size() >= capacity / 4 * 3) capacity *= 2;
  std::string version;
  std::vector<std::string> addresses;
  for (const size_t i : java_hash_order(hashes, capacity)) {
    const auto& [key, value] = entries[i];
    if (key == "version") version = value;
    if (!key.starts_with("server.")) continue;
    const auto server = zk::parse_server_line(-1, value);
    if (!server) continue;
    addresses.push_back(server->client ? server->client->host + ":" + std::to_string(server->client->port) : "");
  }
  return version + " " + join(addresses, ",");
}

// Reads the ensemble members from a dynamic configuration file, one per line.
std::expected<std::string, CliError> members_of(const std::string& file) {
  const auto wrong = [&](const std::string& why) { return cli_error("Error processing " + file + why); };
  const auto text = storage::posix_fs().read_file(file);
  if (!text) return wrong(file + " (" + read_error_text(text.error()) + ")");
  const auto config = zk::parse_quorum_config(*text);
  if (!config) return wrong(config.error().text());
  // Same checks as QuorumPeerConfig.parseDynamicConfig with the default standaloneEnabled.
  const size_t voters = config->voters().size();
  if (voters < 2 && !config->observers().empty())
    return wrong(voters == 0 ? "Observers w/o participants is an invalid configuration"
                             : "Observers w/o quorum is an invalid configuration");
  return config->text();
}

}  // namespace

CliStatus zk_add_auth(CliSession& session, const Words& words) {
  KZ_TRY(const auto a, parse_command(*find_zk_command("addauth"), words, {}, 2));
  const auto auth = a.words.size() > 2 ? std::optional(a.words[2]) : std::nullopt;
  // If authentication fails, the session prints an AuthFailed event, so the command reports no error itself. While
  // disconnected, the credentials are sent on the next connection.
  const bool connected = session.connected();
  session.await_code([&](client::ZkClient& zk, auto done) {
    if (connected) return zk.add_auth(a.words[1], auth, done);
    zk.add_auth(a.words[1], auth, [](KeeperCode) {});
    done(KeeperCode::kOk);
  });
  return {};
}

CliStatus zk_add_watch(CliSession& session, const Words& words) {
  static constexpr ZkOption kOptions[] = {{.name = "m", .takes_value = true}};
  const ZkCommand& command = *find_zk_command("addWatch");
  KZ_TRY(const auto a, parse_command(command, words, kOptions, 2));
  if (a.words.size() != 2) return cli_error(command.usage_line());
  auto mode = zk::AddWatchMode::kPersistentRecursive;
  if (const std::string* text = a.value("m")) {
    const std::string name = lower(*text);
    if (name != "persistent" && name != "persistent_recursive") return cli_error(command.usage_line());
    if (name == "persistent") mode = zk::AddWatchMode::kPersistent;
  }
  const std::string& path = a.words[1];
  if (const auto valid = check_znode_path(path); !valid)
    return uncaught("java.lang.IllegalArgumentException", valid.error().text());
  return outcome_of(session.await_code([&](client::ZkClient& zk, auto done) { zk.add_watch(path, mode, done); }), path);
}

CliStatus zk_all_children(CliSession& session, const Words& words) {
  KZ_TRY(const auto a, parse_command(*find_zk_command("getAllChildrenNumber"), words, {}, 2));
  const std::string& path = a.words[1];
  KZ_RETURN_IF_ERROR(check_znode_path(path));
  zk::GetAllChildrenNumberResponse r;
  const KeeperCode code =
      session.call(OpCode::kGetAllChildrenNumber, zk::GetAllChildrenNumberRequest{session.with_chroot(path)}, r);
  if (code != KeeperCode::kOk) return outcome_of(code, path);
  session.console().print(std::to_string(r.total) + "\n");
  return {};
}

CliStatus zk_close(CliSession& session, const Words&) {
  session.console().flush();
  session.close(true);
  return {};
}

CliStatus zk_config(CliSession& session, const Words& words) {
  static constexpr ZkOption kOptions[] = {{"s"}, {"w"}, {"c"}};
  KZ_TRY(const auto a, parse_command(*find_zk_command("config"), words, kOptions, 1));
  const std::string path(zk::kConfigNode);
  const bool watch = a.has("w");
  zk::GetDataResponse r;
  // The chroot does not apply to the config node, but its watch events are still printed.
  const KeeperCode code = session.call(
      OpCode::kGetData, zk::PathRequest{path, watch}, r,
      watch ? client::ZkClient::WatchOn{client::ZkSession::WatchKind::kData, path} : client::ZkClient::WatchOn{});
  if (code != KeeperCode::kOk) return outcome_of(code, path);
  const std::string text(r.data ? r.data->text() : "null");
  session.console().print((a.has("c") ? client_config(text) : text) + "\n");
  if (a.has("s")) session.console().print(format_stat(r.stat));
  return {};
}

CliStatus zk_ephemerals(CliSession& session, const Words& words) {
  KZ_TRY(const auto a, parse_command(*find_zk_command("getEphemerals"), words, {}, 0));
  const std::string prefix = a.words.size() > 1 ? a.words[1] : "/";
  KZ_RETURN_IF_ERROR(check_znode_path(prefix));
  zk::GetEphemeralsResponse r;
  const KeeperCode code = session.call(OpCode::kGetEphemerals, zk::GetEphemeralsRequest{prefix}, r);
  if (code != KeeperCode::kOk) return outcome_of(code, "null");
  session.console().print("[" + join(r.items, ", ") + "]\n");
  return {};
}

CliStatus zk_reconfig(CliSession& session, const Words& words) {
  static constexpr ZkOption kOptions[] = {{"s"},
                                          {.name = "v", .takes_value = true},
                                          {.name = "file", .takes_value = true},
                                          {.name = "members", .takes_value = true},
                                          {.name = "add", .takes_value = true},
                                          {.name = "remove", .takes_value = true}};
  const ZkCommand& command = *find_zk_command("reconfig");
  KZ_TRY(const auto a, parse_write_command(command, words, kOptions, 1));
  const bool file = a.has("file"), members = a.has("members");
  const bool incremental = a.has("add") || a.has("remove");
  if (!file && !members && !incremental) return cli_error(command.usage_line());
  zk::ReconfigRequest request;
  if (const std::string* text = a.value("v")) {
    const auto version = parse_integer<int64_t>(*text, 16);
    if (!version) return cli_error("-v must be followed by a long (configuration version)");
    request.cur_config_id = *version;
  }
  if ((file || members) && incremental)
    return cli_error(
        "Can't use -file or -members together with -add or -remove (mixing incremental and non-incremental modes is "
        "not allowed)");
  if (file && members) return cli_error("Can't use -file and -members together (conflicting non-incremental modes)");
  if (const std::string* text = a.value("add")) request.joining = lower(*text);
  if (const std::string* text = a.value("remove")) request.leaving = lower(*text);
  if (const std::string* text = a.value("members")) request.new_members = lower(*text);
  if (file) {
    KZ_TRY(request.new_members, members_of(*a.value("file")));
  }
  zk::GetDataResponse r;
  if (const KeeperCode code = session.call(OpCode::kReconfig, request, r); code != KeeperCode::kOk)
    return outcome_of(code, "");
  session.console().print("Committed new configuration:\n" + std::string(r.data ? r.data->text() : "") + "\n");
  if (a.has("s")) session.console().print(format_stat(r.stat));
  return {};
}

CliStatus zk_remove_watches(CliSession& session, const Words& words) {
  static constexpr ZkOption kOptions[] = {{"c"}, {"d"}, {"p"}, {"r"}, {"a"}, {"l"}};
  KZ_TRY(const auto a, parse_command(*find_zk_command("removewatches"), words, kOptions, 2));
  const std::string& path = a.words[1];
  KZ_RETURN_IF_ERROR(check_znode_path(path));
  const auto type = a.has("c")   ? zk::WatcherType::kChildren
                    : a.has("d") ? zk::WatcherType::kData
                    : a.has("p") ? zk::WatcherType::kPersistent
                    : a.has("r") ? zk::WatcherType::kPersistentRecursive
                                 : zk::WatcherType::kAny;
  return outcome_of(
      session.await_code([&](client::ZkClient& zk, auto done) { zk.remove_watches(path, type, a.has("l"), done); }),
      path);
}

CliStatus zk_sync(CliSession& session, const Words& words) {
  KZ_TRY(const auto a, parse_command(*find_zk_command("sync"), words, {}, 2));
  KZ_RETURN_IF_ERROR(check_znode_path(a.words[1]));
  const KeeperCode code = admin::znode_code(session.run(admin::sync_znode, a.words[1]));
  session.console().print(code == KeeperCode::kOk
                              ? "Sync is OK\n"
                              : "Sync has failed. rc=" + std::to_string(static_cast<int>(code)) + "\n");
  return code == KeeperCode::kOk ? CliStatus() : reported_failure();
}

CliStatus zk_version(CliSession& session, const Words& words) {
  const ZkCommand& command = *find_zk_command("version");
  KZ_TRY(const auto a, parse_command(command, words, {}, 0));
  if (a.words.size() > 1) return cli_error(command.usage_line());
  session.console().print(
      fmt::format("ZooKeeper CLI version: {}, built on {}\n", server::kZooKeeperRelease, server::kBuiltOn));
  return {};
}

CliStatus zk_whoami(CliSession& session, const Words&) {
  const auto r = session.raw(OpCode::kWhoAmI, Slice());
  if (r.code != KeeperCode::kOk) return outcome_of(r.code, "null");
  session.console().print("Auth scheme: User\n");
  if (auto who = zk::jute::decode<zk::WhoAmIResponse>(r.body)) {
    for (const auto& info : who->client_info) session.console().print(info.auth_scheme + ": " + info.user + "\n");
  }
  return {};
}

}  // namespace kz::cmd
