#include "cmd/deploy/agent/installation.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <utility>

#include "cmd/deploy/agent/data_directory.h"
#include "cmd/deploy/agent/release_store.h"
#include "cmd/deploy/agent/step.h"
#include "cmd/deploy/agent/systemd.h"
#include "cmd/deploy/model/binary_requests.h"
#include "cmd/deploy/model/layout.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/system/channel.h"
#include "cmd/deploy/system/files.h"
#include "cmd/deploy/system/subprocess.h"
#include "core/base/result.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

constexpr std::string_view kBinaryPrefix = "kz-";
constexpr size_t kSha256Digits = 64;

// Whether the name is PREFIX, at least one character of the alphabet, and SUFFIX, or the temporary file of that.
bool has_form(std::string_view name, std::string_view prefix, std::string_view alphabet, std::string_view suffix = {}) {
  if (name.ends_with(".tmp")) name.remove_suffix(4);
  if (name.size() <= prefix.size() + suffix.size() || !name.starts_with(prefix) || !name.ends_with(suffix))
    return false;
  name = name.substr(prefix.size(), name.size() - prefix.size() - suffix.size());
  return name.find_first_not_of(alphabet) == std::string_view::npos;
}

bool is_binary_name(std::string_view name) {
  return name.size() >= kBinaryPrefix.size() + kSha256Digits && has_form(name, kBinaryPrefix, "0123456789abcdef");
}

bool is_log_name(std::string_view name) { return name == "server.out" || has_form(name, "server.out.", "0123456789"); }

bool is_key_file_name(std::string_view name) {
  if (name.ends_with(".tmp")) name.remove_suffix(4);
  return name == "host.pem" || name == "host.pem.new" || name == "trust.pem" || name == "admin.password" ||
         has_form(name, "ca-", "0123456789", ".key");
}

std::string members_path(const HostSpec& host) { return host.install_dir + "/members.json"; }

// Collects whether any of several operations has changed the host.
struct ChangeTracker {
  bool changed = false;

  Fallible<void> add(const Fallible<bool>& result) {
    KZ_RETURN_IF_ERROR(result);
    changed |= *result;
    return {};
  }
};

Fallible<Account> provide_account(const std::string& name, ChangeTracker& changes) {
  Fallible<Account> account = find_account(name);
  if (::geteuid() == 0) {
    changes.changed |= !account;
    return account ? account : create_account(name);
  }
  if (account && account->uid == ::geteuid()) return account;
  return failure(fmt::format("only root can run a server as the user '{}'", name),
                 "set `sudo = true` in [ssh], or set `user` to the login's own name");
}

// Removes the entries of a directory that kz has written, and then the directory if it is empty. Others may have
// put files there too.
Fallible<void> remove_matching_entries(const std::string& directory, bool (*is_own)(std::string_view),
                                       ChangeTracker& changes) {
  for (const std::string& name : list_directory(directory)) {
    if (is_own(name)) {
      KZ_RETURN_IF_ERROR(changes.add(remove_path(fmt::format("{}/{}", directory, name))));
    }
  }
  changes.changed |= ::rmdir(directory.c_str()) == 0;
  return {};
}

// The same for entries with exactly these names, and their temporary files.
Fallible<void> remove_named_entries(const std::string& directory, const std::vector<std::string_view>& names,
                                    ChangeTracker& changes) {
  for (const std::string_view name : names) {
    KZ_RETURN_IF_ERROR(changes.add(remove_path(fmt::format("{}/{}.tmp", directory, name))));
    KZ_RETURN_IF_ERROR(changes.add(remove_path(fmt::format("{}/{}", directory, name))));
  }
  changes.changed |= ::rmdir(directory.c_str()) == 0;
  return {};
}

// PrepareHost creates an empty directory, and an uninstallation may leave the operator's own files in it.
bool has_role_files(const HostSpec& host, Role role) {
  const std::string releases = role_dir(host, role) + "/releases";
  const std::vector<std::string> names = list_directory(releases);
  const ReleaseStore store({.host = host, .role = role});
  const auto is_release = [&store](const std::string& id) { return store.load(id).has_value(); };
  return path_exists(releases) && (names.empty() || std::ranges::any_of(names, is_release));
}

Fallible<void> delete_data_of(const LocalServer& server, const std::string& cluster_id, ChangeTracker& changes) {
  const HostSpec& host = server.host;
  if (!host.has(server.role)) {
    if (!has_role_files(host, server.role)) return {};
    return failure(fmt::format("cluster.toml does not name the data directories of the {}", role_name(server.role)),
                   "give the host this role again, or keep the data");
  }
  const Fallible<Account> account = find_account(host.user);
  if (!account) return {};  // no server has ever run
  const std::vector<std::string> directories = data_dirs(host, server.role);
  for (const std::string& path : directories) {
    const DataDirFacts facts = inspect_data_directory(path, server.role, *account, false);
    if (!facts.unchecked.empty()) {
      const auto& [property, cause] = *facts.unchecked.begin();
      return failure(fmt::format("could not check {} for {}, so its data stays: {}", property, path, cause),
                     "check the directories in cluster.toml; if the data is this server's, delete it by hand");
    }
    const bool other_cluster =
        !cluster_id.empty() && !facts.stored_cluster_id.empty() && facts.stored_cluster_id != cluster_id;
    if (other_cluster || (facts.stored_id && *facts.stored_id != server_id(host, server.role))) {
      return failure(fmt::format("{} holds the data of another {}", path, other_cluster ? "cluster" : "server"),
                     "check the directories and ids in cluster.toml, or keep the data");
    }
  }
  // In reverse, because ZooKeeper's dataLogDir may be inside its dataDir.
  for (auto path = directories.rbegin(); path != directories.rend(); ++path) {
    KZ_RETURN_IF_ERROR(changes.add(delete_server_data(*path, server.role, *account)));
  }
  return {};
}

Fallible<void> remove_unit(const LocalServer& server, ChangeTracker& changes) {
  if (!path_exists(unit_path(server)) || !check_unit_is_own(server)) return {};
  const std::unique_ptr<Service> service = make_systemd_service(server, Release());
  KZ_RETURN_IF_ERROR(service->stop(false));  // cancels an automatic restart
  KZ_RETURN_IF_ERROR(service->disable());
  (void)systemctl({"reset-failed", "--", service->name()});
  KZ_RETURN_IF_ERROR(changes.add(remove_path(unit_path(server))));
  KZ_RETURN_IF_ERROR(systemctl({"daemon-reload"}));
  return {};
}

}  // namespace

Fallible<void> check_install_dir_is_protected(const HostSpec& host) {
  const Fallible<Account> account = find_account(host.user);
  if (::geteuid() != 0 || !account || account->uid == 0) return {};
  for (const char* below : {"/bin", "/tls", "/broker/releases", "/broker/current", "/broker/current/kz",
                            "/zookeeper/releases", "/zookeeper/current", "/zookeeper/current/kz"}) {
    const std::string part = replaceable_part(host.install_dir + below, *account);
    if (part.empty()) continue;
    return failure(fmt::format("the servers' user {} can change {}, and with it the programs that root runs from {}",
                               account->name, part, host.install_dir),
                   "set `install-dir` to a directory that only root can change, such as one in /opt. After a chown, "
                   "give its directories, links, binaries and *.json files back to root");
  }
  return {};
}

Fallible<bool> prepare_host(const HostSpec& host, const PrepareHost& request) {
  ChangeTracker changes;
  for (const Role role : kRoles) {
    if (!host.has(role) || std::ranges::count(request.roles, role) == 0) continue;
    KZ_TRY(const Account account, provide_account(host.user, changes));
    KZ_RETURN_IF_ERROR(changes.add(make_directory(role_dir(host, role) + "/releases")));
    if (!account_can_access(account, role_dir(host, role), X_OK)) {
      return failure(fmt::format("the user {} cannot enter {}", account.name, role_dir(host, role)),
                     "correct the permissions of its parents, or set `install-dir` to another directory");
    }
    for (const std::string& path : data_dirs(host, role))
      KZ_RETURN_IF_ERROR(changes.add(provide_data_directory(path, account)));
    if (role == Role::kZooKeeper) {
      KZ_RETURN_IF_ERROR(changes.add(provide_myid(host.zookeeper->data_dir, host.zookeeper->id, account)));
    }
  }
  KZ_RETURN_IF_ERROR(changes.add(
      write_text(members_path(host), boost::json::serialize(boost::json::value_from(request.members)) + "\n")));
  return changes.changed;
}

std::vector<std::string> read_members(const HostSpec& host) {
  using Members = std::vector<std::string>;
  const auto json = parse_message(read_text(members_path(host)).value_or(""));
  return json ? decode_message<Members>(*json).value_or(Members()) : Members();
}

Fallible<HostRecord> read_record(const HostSpec& host) {
  const std::string path = record_path(host);
  if (!path_exists(path)) return HostRecord{};
  const auto json = parse_message(read_text(path).value_or(""));
  if (auto record = decode_message<HostRecord>(json.value_or(nullptr))) return record;
  return failure("cannot read " + path + ", which says whose host this is",
                 "if the host does belong to this cluster, delete that file and run `kz deploy apply`");
}

Fallible<bool> write_record(const HostSpec& host, const HostRecord& record) {
  // The digests of cluster.toml would let other users test guesses of a password in it.
  return write_text(record_path(host), boost::json::serialize(boost::json::value_from(record)) + "\n",
                    {.permissions = 0600});
}

std::vector<std::string> installed_binaries(const HostSpec& host) {
  std::vector<std::string> checksums;
  for (const std::string& name : list_directory(host.install_dir + "/bin")) {
    if (name.starts_with(kBinaryPrefix) && name.size() == kBinaryPrefix.size() + kSha256Digits) {
      checksums.push_back(name.substr(kBinaryPrefix.size()));
    }
  }
  return checksums;
}

bool has_binary(const HostSpec& host, const std::string& sha256) {
  const std::vector<std::string> checksums = installed_binaries(host);
  return std::ranges::find(checksums, sha256) != checksums.end();
}

Fallible<void> write_binary(const HostSpec& host, const std::string& sha256, std::string_view content) {
  const std::string path = binary_path(host, sha256);
  KZ_RETURN_IF_ERROR(make_directory(host.install_dir + "/bin"));
  KZ_RETURN_IF_ERROR(write_text(path, content, {.permissions = 0755}));
  Fallible<void> runs = check_binary_runs(host, sha256);
  if (!runs) (void)remove_path(path);
  return runs;
}

Fallible<void> check_binary_runs(const HostSpec& host, const std::string& sha256) {
  const Fallible<ProgramResult> result = run_program({.argv = {binary_path(host, sha256), "deploy", "agent", "check"}});
  if (result && result->status == 0) return {};
  return failure(
      "the kz binary does not run on this host: " +
          (result ? fmt::format("{} (exit status {})", trim(result->err), result->status) : result.error().what()),
      kStaticReleaseRemedy);
}

void prune_binaries(const HostSpec& host, std::set<std::string> keep) {
  for (const Role role : kRoles) {
    // A link also protects the binary of a release that this version cannot decode.
    const std::string releases = role_dir(host, role) + "/releases/";
    for (const std::string& id : list_directory(releases)) {
      const std::string target = read_link(releases + id + "/kz");
      keep.insert(target.substr(target.rfind('-') + 1));
    }
  }
  // This includes the temporary file of an interrupted installation.
  for (const std::string& name : list_directory(host.install_dir + "/bin")) {
    if (!is_binary_name(name)) continue;
    const std::string sha256 = name.substr(kBinaryPrefix.size());
    if (!keep.contains(sha256)) (void)remove_path(binary_path(host, sha256));
  }
}

Fallible<bool> uninstall_server(const LocalServer& server, const Uninstall& request, const std::string& cluster_id) {
  const HostSpec& host = server.host;
  const ReleaseStore store(server);
  const std::vector<KnownService> services = store.services();
  KZ_TRY(const std::optional<RunningServer> running, store.find_running(services));
  if (running || is_step_running(server)) {
    return failure(fmt::format("the {} is still running", role_name(server.role)), "stop it with `kz deploy stop`");
  }
  ChangeTracker changes;
  // The unit goes before the data, so that a reboot cannot start a server that has lost some of it.
  KZ_RETURN_IF_ERROR(remove_unit(server, changes));
  if (request.delete_data) KZ_RETURN_IF_ERROR(delete_data_of(server, cluster_id, changes));
  const std::string directory = role_dir(host, server.role);
  // An interrupted backup may have left a copy of ZooKeeper's data, which has the users' credentials.
  if (request.delete_data) KZ_RETURN_IF_ERROR(changes.add(remove_path(host.install_dir + "/zookeeper-copy.tmp")));
  KZ_RETURN_IF_ERROR(remove_matching_entries(directory + "/logs", is_log_name, changes));
  KZ_RETURN_IF_ERROR(remove_named_entries(
      directory, {"current", "previous", "selection.json", "started.json", "step.json", "daemon.json"}, changes));
  for (const std::string& id : list_directory(directory + "/releases"))
    KZ_RETURN_IF_ERROR(changes.add(store.remove(id)));
  KZ_RETURN_IF_ERROR(remove_named_entries(directory + "/releases", {"space-check"}, changes));
  changes.changed |= ::rmdir(directory.c_str()) == 0;
  if (std::ranges::any_of(kRoles, [&host](Role role) { return has_role_files(host, role); })) return changes.changed;
  KZ_RETURN_IF_ERROR(remove_matching_entries(host.install_dir + "/bin", is_binary_name, changes));
  std::vector<std::string_view> names{"restart-broker", "restart-zookeeper", "lock"};
  // After a plain `destroy`, the data of the host's other server is still to be deleted.
  const bool is_last = server.role == Role::kZooKeeper || !host.zookeeper;
  if (request.leaves_cluster || (request.delete_data && is_last)) {
    KZ_RETURN_IF_ERROR(remove_matching_entries(tls_dir(host), is_key_file_name, changes));
    names.insert(names.begin(), {"members.json", "host.json"});
  }
  KZ_RETURN_IF_ERROR(remove_named_entries(host.install_dir, names, changes));
  return changes.changed;
}

}  // namespace kz::deploy
