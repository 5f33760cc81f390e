#include "cmd/deploy/planning/preflight.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/network_checks.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "core/text/escape.h"

namespace kz::deploy {
namespace {

constexpr int64_t kMebibyte = int64_t{1} << 20;
constexpr int64_t kStartSpaceBytes = 128 * kMebibyte;  // ZooKeeper preallocates 64 MiB for each transaction log
constexpr int64_t kLowSpaceBytes = 1024 * kMebibyte;
constexpr int64_t kSlowFsyncMs = 100;
constexpr int64_t kOpenFilesMin = 16384;

bool is_installed(const ServerFacts& server) { return server.current || server.running(); }

void check_privileges(const HostSpec& host, const HostFacts& facts, cmd::Findings& out) {
  const auto problem = [&](std::string what, std::string remedy) {
    out.push_back({cmd::Level::kProblem, host.name, std::move(what), std::move(remedy)});
  };
  const std::string become_root =
      is_local(host) ? "run kz deploy as root" : "log in as root or allow sudo without a password";
  if (!facts.root && !host.user.empty() && host.user != facts.agent_user) {
    problem(fmt::format("{} cannot run the servers as {}", facts.agent_user, host.user),
            fmt::format("{}, or set user = \"{}\"", become_root, facts.agent_user));
  }
  if (host.service == ServiceManager::kSystemd && !facts.systemd) {
    problem("service is \"systemd\", but systemd does not run on the host", "set service = \"none\"");
  } else if (host.service == ServiceManager::kSystemd && !facts.root) {
    problem(fmt::format("{} cannot install systemd units", facts.agent_user),
            become_root + ", or set service = \"none\"");
  } else if (host.service == ServiceManager::kAuto && !uses_systemd(host, facts) && !is_local(host)) {
    out.push_back(
        {cmd::Level::kWarning, host.name,
         fmt::format("the servers will not restart after a crash or a reboot, because {}",
                     facts.systemd ? facts.agent_user + " cannot install systemd units" : "the host has no systemd"),
         "set service = \"none\" to accept this"});
  }
  if (!facts.install_dir_writable) {
    problem(fmt::format("{} cannot write to {}", facts.agent_user, host.install_dir),
            facts.root ? "choose another install-dir" : become_root + ", or choose another install-dir");
  }
}

void check_host_resources(const HostSpec& host, const HostFacts& facts, const ClusterFacts& cluster,
                          cmd::Findings& out) {
  if (const auto wanted = cluster.binaries.find(host.name); wanted != cluster.binaries.end()) {
    const Binary& binary = wanted->second;
    const bool present = std::ranges::find(facts.binaries, binary.sha256) != facts.binaries.end();
    if (!present && facts.install_free_bytes < binary.size_bytes + kMebibyte) {
      out.push_back({cmd::Level::kProblem, host.name,
                     fmt::format("the disk of {} has {} MiB of free space, and kz needs {} MiB", host.install_dir,
                                 facts.install_free_bytes / kMebibyte, binary.size_bytes / kMebibyte + 2),
                     "free some space, or choose another install-dir"});
    }
  }
  // A unit sets its own limit.
  if (host.broker && !is_local(host) && !uses_systemd(host, facts) && facts.open_files_max < kOpenFilesMin) {
    out.push_back({cmd::Level::kWarning, host.name,
                   fmt::format("the broker can open only {} files and connections", facts.open_files_max),
                   "raise the hard nofile limit to 100000 or more in /etc/security/limits.conf"});
  }
  if (!facts.lock_owner.empty()) {
    out.push_back({cmd::Level::kWarning, host.name, "another operator is changing the cluster: " + facts.lock_owner,
                   "wait until that command has finished"});
  }
}

void check_busy_ports(const ClusterSpec& spec, const HostSpec& host, Role role, const ServerFacts& server,
                      cmd::Findings& out) {
  if (server.step_running) return;  // the process is being replaced
  for (const ServerPort& wanted : server_ports(spec, host, role)) {
    const auto port = std::ranges::find(server.ports, wanted.port, &PortFacts::port);
    if (port == server.ports.end() || !port->busy) continue;
    if (server.running() && (port->pid == 0 || server.pid == 0 || port->pid == server.pid)) continue;
    const std::string holder =
        port->pid == 0 ? "another process" : fmt::format("{} (pid {})", port->process, port->pid);
    out.push_back({cmd::Level::kProblem, server_label(host.name, role),
                   fmt::format("port {} is in use by {}", wanted.port, holder),
                   std::string("stop that process or set another ") + wanted.key});
  }
}

void check_data_dir(const HostSpec& host, Role role, const ServerFacts& server, const DataDirFacts& dir,
                    cmd::Findings& out) {
  const std::string key = role == Role::kBroker ? "log-dirs" : "zookeeper-dir";
  const auto report = [&](bool problem, const std::string& what, std::string remedy) {
    out.push_back({problem ? cmd::Level::kProblem : cmd::Level::kWarning, server_label(host.name, role),
                   dir.path + " " + what, std::move(remedy)});
  };
  if (!dir.writable) {
    const std::string& user = host.user;
    report(true, "is not writable by " + (user.empty() ? "the server's user" : user),
           fmt::format("change its owner with `chown -R {} {}`, or set another {}",
                       user.empty() ? "USER" : shell_quote_for_display(user), shell_quote_for_display(dir.path), key));
  } else {
    for (const auto& [property, cause] : dir.unchecked) {
      out.push_back(cmd::unchecked_finding(server_label(host.name, role),
                                           fmt::format("{} for {}: {}", property, dir.path, cause),
                                           "repair the directory or its disk, or set another " + key));
    }
  }
  if (is_temporary(dir.path) || dir.file_system == "tmpfs") {
    report(!is_local(host) && !is_installed(server),
           is_temporary(dir.path) ? "is a temporary directory, so the system may delete the data"
                                  : "is on tmpfs, so a reboot deletes the data",
           fmt::format("set {} to a directory on a disk, outside /tmp", key));
  } else if (dir.file_system == "nfs") {
    report(false, "is on NFS, which does not reliably sync, rename and delete open files", "use a local disk");
  }
  if (dir.total_bytes > 0 && dir.free_bytes < kLowSpaceBytes) {
    // A running server must stay manageable, because lowering its retention may be the remedy.
    report(dir.free_bytes < kStartSpaceBytes && !is_installed(server),
           fmt::format("has only {} MiB of free space", dir.free_bytes / kMebibyte), "free some space on that disk");
  }
  if (dir.fsync_ms > kSlowFsyncMs && !is_local(host)) {
    report(false, fmt::format("needs {} ms for an fsync, and ZooKeeper waits for one with every write", dir.fsync_ms),
           "use a faster disk, or one that no broker uses");
  }
  if (dir.stored_id && *dir.stored_id != server_id(host, role)) {
    report(true,
           fmt::format("has the id {} in {}, but {}-id is {}", *dir.stored_id,
                       role == Role::kBroker ? "meta.properties" : "myid", role_name(role), server_id(host, role)),
           fmt::format("set {}-id = {}, or move the old data away", role_name(role), *dir.stored_id));
  }
}

struct StoredDir {
  const HostSpec* host;
  const ServerFacts* server;
  const DataDirFacts* dir;
};

std::vector<StoredDir> stored_dirs(const ClusterSpec& spec, const ClusterFacts& facts, Role role) {
  std::vector<StoredDir> out;
  for (const HostSpec* host : hosts_with(spec, role)) {
    const auto found = facts.hosts.find(host->name);
    if (found == facts.hosts.end()) continue;
    const ServerFacts& server = found->second.server(role);
    for (const DataDirFacts& dir : server.dirs) out.push_back({host, &server, &dir});
  }
  return out;
}

// A server that joins with data from another ensemble could win the election and replace the cluster's metadata.
void check_stale_zookeeper_data(const std::vector<StoredDir>& dirs, cmd::Findings& out) {
  for (const StoredDir& joining : dirs) {
    if (!joining.dir->has_data || is_installed(*joining.server)) continue;
    const std::string member = "server." + std::to_string(joining.host->zookeeper->id);
    const bool stale = std::ranges::any_of(dirs, [&](const StoredDir& other) {
      const std::optional<Release>& current = other.server->current;
      return current && !release_settings(*current).contains(member);
    });
    const std::string where = server_label(joining.host->name, Role::kZooKeeper);
    if (stale) {
      out.push_back({cmd::Level::kProblem, where,
                     joining.dir->path + " has old ZooKeeper data, but a new member of an ensemble must start empty",
                     "move the old data away, or set another zookeeper-dir"});
    } else {
      out.push_back({cmd::Level::kWarning, where, joining.dir->path + " has ZooKeeper data, which the server will use",
                     "for an empty cluster, move the old data away"});
    }
  }
}

bool sees_whole_ensemble(const ClusterSpec& spec, const ClusterFacts& facts) {
  return std::ranges::all_of(hosts_with(spec, Role::kZooKeeper),
                             [&](const HostSpec* host) { return facts.hosts.contains(host->name); });
}

void check_stored_cluster_ids(const ClusterSpec& spec, const ClusterFacts& facts, cmd::Findings& out) {
  const std::vector<StoredDir> zookeeper = stored_dirs(spec, facts, Role::kZooKeeper);
  check_stale_zookeeper_data(zookeeper, out);
  std::ranges::move(check_empty_quorum(spec, facts), std::back_inserter(out));
  const bool empty_zookeeper = sees_whole_ensemble(spec, facts) && !facts.kafka && !zookeeper.empty() &&
                               std::ranges::none_of(zookeeper, [](const StoredDir& stored) {
                                 return stored.dir->has_data || stored.server->running();
                               });
  if (empty_zookeeper && !spec.cluster_id.empty()) {
    out.push_back(
        {cmd::Level::kProblem, "cluster " + spec.name,
         fmt::format("cluster.toml has cluster-id = \"{}\", but no ZooKeeper server has any data", spec.cluster_id),
         "check zookeeper-dir and the hosts; to create a new cluster, delete the cluster-id line"});
  }
  std::string expected = facts.kafka && spec.cluster_id.empty() ? facts.kafka->cluster_id : spec.cluster_id;
  for (const StoredDir& stored : stored_dirs(spec, facts, Role::kBroker)) {
    const std::string& id = stored.dir->stored_cluster_id;
    if (id.empty()) continue;
    // Nothing ties the data to this file. It may be that of a stopped cluster from before there were owner files.
    const bool unknown = !stored.dir->owned && facts.hosts.at(stored.host->name).record.deploy_id.empty() &&
                         !is_installed(*stored.server);
    if (expected.empty() && unknown && !empty_zookeeper) {
      out.push_back({cmd::Level::kProblem, server_label(stored.host->name, Role::kBroker),
                     fmt::format("{} has data of cluster {}, but the file has no cluster-id", stored.dir->path, id),
                     "check the hosts and directories in the file, or move the old data away. Only if the file "
                     "describes that cluster, set its cluster-id"});
      continue;
    }
    if (expected.empty()) expected = id;
    if (id == expected && !empty_zookeeper) continue;
    out.push_back({cmd::Level::kProblem, server_label(stored.host->name, Role::kBroker),
                   fmt::format("{} has data of cluster {}, but {}", stored.dir->path, id,
                               empty_zookeeper ? "no ZooKeeper server has any data" : "this cluster is " + expected),
                   "move the old data away, or set another log-dirs"});
  }
}

}  // namespace

cmd::Findings check_empty_quorum(const ClusterSpec& spec, const ClusterFacts& facts) {
  const std::vector<StoredDir> dirs = stored_dirs(spec, facts, Role::kZooKeeper);
  const auto survivor = std::ranges::find_if(dirs, [](const StoredDir& stored) { return stored.dir->has_data; });
  // Until the first `apply` has finished, the empty voters are those that it has not started yet. The loss of all data
  // has its own finding.
  const bool has_run = !spec.cluster_id.empty() || std::ranges::any_of(facts.hosts, [](const auto& entry) {
    return !entry.second.record.hosts_with_data.empty();
  });
  if (!has_run || (survivor == dirs.end() && sees_whole_ensemble(spec, facts))) return {};

  // New voters join one at a time, so they do not count until a survivor lists them.
  const bool lists_voters = survivor != dirs.end() && survivor->server->current;
  const Settings installed = lists_voters ? release_settings(*survivor->server->current) : Settings{};
  size_t voter_count = 0;
  std::vector<std::string> empty, unknown;
  for (const HostSpec* host : hosts_with(spec, Role::kZooKeeper)) {
    const auto member = setting_value(installed, "server." + std::to_string(host->zookeeper->id));
    if (lists_voters ? !member || member->contains(":observer") : host->zookeeper->observer) continue;
    ++voter_count;
    const auto found = facts.hosts.find(host->name);
    if (found == facts.hosts.end()) {
      unknown.push_back(host->name);
    } else if (const ServerFacts& server = found->second.zookeeper;
               !server.running() && !server.dirs.empty() &&
               std::ranges::none_of(server.dirs, &DataDirFacts::has_data)) {
      empty.push_back(host->name);
    }
  }

  if (empty.empty() || 2 * (empty.size() + unknown.size()) <= voter_count) return {};
  const std::string with = unknown.empty() ? "" : fmt::format(" with the unreachable {}", fmt::join(unknown, ", "));
  return {{cmd::Level::kProblem, "ZooKeeper",
           fmt::format("{} have no data and are a quorum{}, so they could replace the cluster's metadata with an empty "
                       "tree",
                       fmt::join(empty, ", "), with),
           fmt::format("mount their disks, or copy the version-2 directories from {} to them",
                       survivor == dirs.end() ? "a host that has them" : survivor->host->name)}};
}

cmd::Findings check_hosts(const ClusterSpec& spec, const ClusterFacts& facts) {
  cmd::Findings out;
  for (const HostSpec& host : spec.hosts) {
    const auto found = facts.hosts.find(host.name);
    if (found == facts.hosts.end()) continue;  // the caller knows why, and reports it
    check_privileges(host, found->second, out);
    check_host_resources(host, found->second, facts, out);
    for (const Role role : kRoles) {
      if (!host.has(role)) continue;
      const ServerFacts& server = found->second.server(role);
      check_busy_ports(spec, host, role, server, out);
      for (const DataDirFacts& dir : server.dirs) check_data_dir(host, role, server, dir, out);
      std::ranges::move(missing_data_findings(host, role, found->second), std::back_inserter(out));
    }
  }
  check_stored_cluster_ids(spec, facts, out);
  check_network(spec, facts, out);
  return out;
}

}  // namespace kz::deploy
