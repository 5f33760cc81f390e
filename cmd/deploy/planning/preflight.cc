#include "cmd/deploy/planning/preflight.h"

#include <algorithm>

#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/network_checks.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"

namespace kz::deploy {
namespace {

constexpr int64_t kMebibyte = int64_t{1} << 20;
constexpr int64_t kStartSpaceBytes = 128 * kMebibyte;  // ZooKeeper preallocates 64 MiB for each transaction log
constexpr int64_t kLowSpaceBytes = 1024 * kMebibyte;
constexpr int64_t kSlowFsyncMs = 100;
constexpr int64_t kOpenFilesMin = 16384;

bool is_installed(const ServerFacts& server) { return server.current || server.running(); }

void check_privileges(const HostSpec& host, const HostFacts& facts, Findings& out) {
  const auto problem = [&](const char* code, boost::json::object arguments = {}) {
    arguments.insert({{"agent_user", facts.agent_user}, {"local", is_local(host)}});
    out.push_back(Finding::problem(code, host.name, std::move(arguments)));
  };
  if (!facts.root && !host.user.empty() && host.user != facts.agent_user) {
    problem("cannot_switch_user", {{"user", host.user}});
  }
  if (host.service == ServiceManager::kSystemd && !facts.systemd) {
    problem("no_systemd");
  } else if (host.service == ServiceManager::kSystemd && !facts.root) {
    problem("cannot_install_units");
  } else if (host.service == ServiceManager::kAuto && !uses_systemd(host, facts) && !is_local(host)) {
    out.push_back(
        Finding::warning("no_supervision", host.name, {{"systemd", facts.systemd}, {"agent_user", facts.agent_user}}));
  }
  if (!facts.install_dir_writable) {
    problem("install_dir_unwritable", {{"path", host.install_dir}, {"root", facts.root}});
  }
}

void check_host_resources(const HostSpec& host, const HostFacts& facts, const ClusterFacts& cluster, Findings& out) {
  if (const auto wanted = cluster.binaries.find(host.name); wanted != cluster.binaries.end()) {
    const Binary& binary = wanted->second;
    const bool present = std::ranges::find(facts.binaries, binary.sha256) != facts.binaries.end();
    if (!present && facts.install_free_bytes < binary.size_bytes + kMebibyte) {
      out.push_back(Finding::problem("install_disk_full", host.name,
                                     {{"path", host.install_dir},
                                      {"free_mib", facts.install_free_bytes / kMebibyte},
                                      {"needed_mib", binary.size_bytes / kMebibyte + 2}}));
    }
  }
  // A unit sets its own limit.
  if (host.broker && !is_local(host) && !uses_systemd(host, facts) && facts.open_files_max < kOpenFilesMin) {
    out.push_back(Finding::warning("few_open_files", host.name, {{"limit", facts.open_files_max}}));
  }
  if (!facts.lock_owner.empty()) {
    out.push_back(Finding::warning("cluster_locked", host.name, {{"owner", facts.lock_owner}}));
  }
}

void check_busy_ports(const ClusterSpec& spec, const HostSpec& host, Role role, const ServerFacts& server,
                      Findings& out) {
  if (server.step_running) return;  // the process is being replaced
  for (const ServerPort& wanted : server_ports(spec, host, role)) {
    const auto port = std::ranges::find(server.ports, wanted.port, &PortFacts::port);
    if (port == server.ports.end() || !port->busy) continue;
    if (server.running() && (port->pid == 0 || server.pid == 0 || port->pid == server.pid)) continue;
    out.push_back(
        Finding::problem("port_in_use", server_label(host.name, role),
                         {{"port", wanted.port}, {"key", wanted.key}, {"process", port->process}, {"pid", port->pid}}));
  }
}

void check_data_dir(const HostSpec& host, Role role, const ServerFacts& server, const DataDirFacts& dir,
                    Findings& out) {
  const auto report = [&](bool problem, const char* code, boost::json::object arguments = {}) {
    arguments.insert({{"path", dir.path}, {"key", role == Role::kBroker ? "log-dirs" : "zookeeper-dir"}});
    out.push_back(Finding::of(problem ? Level::kProblem : Level::kWarning, code, server_label(host.name, role),
                              std::move(arguments)));
  };
  if (!dir.writable) {
    report(true, "data_dir_unwritable", {{"user", host.user}});
  } else {
    for (const auto& [property, cause] : dir.unchecked)
      report(true, "data_dir_unchecked", {{"property", property}, {"error", cause}});
  }
  if (is_temporary(dir.path) || dir.file_system == "tmpfs") {
    report(!is_local(host) && !is_installed(server), "data_dir_temporary", {{"temporary", is_temporary(dir.path)}});
  } else if (dir.file_system == "nfs") {
    report(false, "data_dir_on_nfs");
  }
  if (dir.total_bytes > 0 && dir.free_bytes < kLowSpaceBytes) {
    // A running server must stay manageable, because lowering its retention may be the remedy.
    report(dir.free_bytes < kStartSpaceBytes && !is_installed(server), "data_disk_full",
           {{"free_mib", dir.free_bytes / kMebibyte}});
  }
  if (dir.fsync_ms > kSlowFsyncMs && !is_local(host)) {
    report(false, "fsync_slow", {{"fsync_ms", dir.fsync_ms}});
  }
  if (dir.stored_id && *dir.stored_id != server_id(host, role)) {
    report(true, "stored_id_differs",
           {{"found", *dir.stored_id}, {"role", role_name(role)}, {"expected", server_id(host, role)}});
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
void check_stale_zookeeper_data(const std::vector<StoredDir>& dirs, Findings& out) {
  for (const StoredDir& joining : dirs) {
    if (!joining.dir->has_data || is_installed(*joining.server)) continue;
    const std::string member = "server." + std::to_string(joining.host->zookeeper->id);
    const bool stale = std::ranges::any_of(dirs, [&](const StoredDir& other) {
      const std::optional<Release>& current = other.server->current;
      return current && !release_settings(*current).contains(member);
    });
    const std::string where = server_label(joining.host->name, Role::kZooKeeper);
    if (stale) {
      out.push_back(Finding::problem("zookeeper_data_stale", where, {{"path", joining.dir->path}}));
    } else {
      out.push_back(Finding::warning("zookeeper_data_reused", where, {{"path", joining.dir->path}}));
    }
  }
}

bool sees_whole_ensemble(const ClusterSpec& spec, const ClusterFacts& facts) {
  return std::ranges::all_of(hosts_with(spec, Role::kZooKeeper),
                             [&](const HostSpec* host) { return facts.hosts.contains(host->name); });
}

void check_stored_cluster_ids(const ClusterSpec& spec, const ClusterFacts& facts, Findings& out) {
  const std::vector<StoredDir> zookeeper = stored_dirs(spec, facts, Role::kZooKeeper);
  check_stale_zookeeper_data(zookeeper, out);
  std::ranges::move(check_empty_quorum(spec, facts), std::back_inserter(out));
  const bool empty_zookeeper = sees_whole_ensemble(spec, facts) && !facts.kafka && !zookeeper.empty() &&
                               std::ranges::none_of(zookeeper, [](const StoredDir& stored) {
                                 return stored.dir->has_data || stored.server->running();
                               });
  if (empty_zookeeper && !spec.cluster_id.empty()) {
    out.push_back(Finding::problem("zookeeper_empty", "cluster " + spec.name, {{"cluster", spec.cluster_id}}));
  }
  std::string expected = facts.kafka && spec.cluster_id.empty() ? facts.kafka->cluster_id : spec.cluster_id;
  for (const StoredDir& stored : stored_dirs(spec, facts, Role::kBroker)) {
    const std::string& id = stored.dir->stored_cluster_id;
    if (id.empty()) continue;
    // Nothing ties the data to this file. It may be that of a stopped cluster from before there were owner files.
    const bool unknown = !stored.dir->owned && facts.hosts.at(stored.host->name).record.deploy_id.empty() &&
                         !is_installed(*stored.server);
    if (expected.empty() && unknown && !empty_zookeeper) {
      out.push_back(Finding::problem("data_of_unknown_cluster", server_label(stored.host->name, Role::kBroker),
                                     {{"path", stored.dir->path}, {"found", id}}));
      continue;
    }
    if (expected.empty()) expected = id;
    if (id == expected && !empty_zookeeper) continue;
    out.push_back(Finding::problem(
        "data_of_other_cluster", server_label(stored.host->name, Role::kBroker),
        {{"path", stored.dir->path}, {"found", id}, {"zookeeper_empty", empty_zookeeper}, {"expected", expected}}));
  }
}

}  // namespace

Findings check_empty_quorum(const ClusterSpec& spec, const ClusterFacts& facts) {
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
  return {Finding::problem("empty_quorum", "ZooKeeper",
                           {{"empty", boost::json::value_from(empty)},
                            {"unreachable", boost::json::value_from(unknown)},
                            {"survivor", survivor == dirs.end() ? "" : survivor->host->name}})};
}

Findings check_hosts(const ClusterSpec& spec, const ClusterFacts& facts) {
  Findings out;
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
