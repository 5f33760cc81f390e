#include "cmd/deploy/operations/lifecycle.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "cmd/deploy/model/restart_mark.h"
#include "cmd/deploy/operations/steps.h"
#include "cmd/deploy/operations/survey.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"

namespace kz::deploy {
namespace {

// A restart mark that is older than this belongs to a restart that was given up. A new one includes all servers again.
constexpr int64_t kRestartMarkLifetimeMs = int64_t{6} * 3600 * 1000;

Fallible<void> require_installed(const ClusterSpec& spec, const ServerName& server, const ServerFacts& found) {
  if (found.current || found.running()) return {};
  return failure(server_text(spec, server) + " is not installed", "`kz deploy apply` installs it");
}

// Fails if a server seems to run although it is not installed. That happens if the file's install-dir has changed: the
// server is then visible only by its data and its ports.
Fallible<void> check_no_unmanaged_server(const ClusterSpec& spec, const ClusterFacts& facts,
                                         const ServerFilter& selection) {
  for (const ServerName& server : selection.servers(spec)) {
    const ServerFacts* found = server_facts(facts, server);
    const HostSpec& host = *host_named(spec, server.host);
    if (found == nullptr || found->current || found->running()) continue;
    if (std::ranges::none_of(found->ports, &PortFacts::busy)) continue;
    const auto has_identity = [](const DataDirFacts& dir) { return dir.stored_id.has_value(); };
    if (std::ranges::none_of(found->dirs, has_identity)) continue;
    return failure(fmt::format("{} is not installed in {}, but it has data and a process listens on its port",
                               server_text(spec, server), host.install_dir),
                   "restore the earlier install-dir in the file, or stop that process");
  }
  return {};
}

// `destroy --data` deletes the directories of the file, so they must include those that the server uses.
Fallible<void> check_installed_data_dirs(const ClusterSpec& spec, const ServerName& server, const Release& installed) {
  const std::vector<std::string> listed = data_dirs(*host_named(spec, server.host), server.role);
  for (const std::string& dir : release_data_dirs(installed)) {
    if (std::ranges::count(listed, dir) > 0) continue;
    return failure(fmt::format("{} keeps its data in {}, which is not in the file", server_text(spec, server), dir),
                   "restore the directory in the file");
  }
  return {};
}

// Work on ZooKeeper alone does not depend on the recovery of the brokers.
RunOptions options_for(const ServerFilter& selection, RunOptions options) {
  if (selection.role == Role::kZooKeeper) options.role_order = {Role::kZooKeeper};
  return options;
}

HostNames selected_running(const ClusterSpec& spec, const ClusterFacts& facts, const ServerFilter& selection,
                           Role role) {
  if (selection.role && *selection.role != role) return {};
  HostNames hosts = running_hosts(spec, facts, role);
  std::erase_if(hosts, [&selection](const std::string& host) { return !selection.has_host(host); });
  return hosts;
}

// The registered brokers that no host of the spec has.
std::vector<int32_t> unlisted_broker_ids(const ClusterSpec& spec, const ClusterFacts& facts) {
  std::vector<int32_t> ids;
  if (!facts.kafka) return ids;
  for (const BrokerState& broker : facts.kafka->brokers) ids.push_back(broker.id);
  for (const HostSpec* host : hosts_with(spec, Role::kBroker)) std::erase(ids, host->broker->id);
  return ids;
}

// The controller goes last, because it carries out the controlled shutdown of the others.
Fallible<void> stop_brokers_together(const Deployment& deployment, const ClusterFacts& facts, HostNames hosts,
                                     const RunOptions& options) {
  const auto controller = std::ranges::stable_partition(hosts, [&](const std::string& host) {
    return !facts.kafka || deployment.host(host).broker->id != facts.kafka->controller;
  });
  KZ_RETURN_IF_ERROR(
      stop_hosts(deployment, HostNames(hosts.begin(), controller.begin()), Role::kBroker, Outage::kAny, options));
  return stop_hosts(deployment, HostNames(controller.begin(), controller.end()), Role::kBroker, Outage::kAny, options);
}

// A server that has failed may be waiting for systemd to start it again, so it gets a stop too.
Fallible<void> cancel_automatic_starts(const Deployment& deployment, const ClusterFacts& facts,
                                       const ServerFilter& selection, Role role, const RunOptions& options) {
  std::map<std::string, BeginStep> steps;
  for (const ServerName& server : selection.servers(deployment.spec())) {
    const ServerFacts* found = server_facts(facts, server);
    if (server.role != role || found == nullptr || found->running() || !found->current) continue;
    steps[server.host] = {.role = role, .action = StepAction::kStop, .kill = options.kill};
  }
  return run_steps(deployment, steps, Outage::kAny, options.stall_timeout_ms);
}

Fallible<RestartMark> valid_restart_mark(const Deployment& deployment, const ServerName& server) {
  KZ_TRY(const RestartMark mark, deployment.call(server.host, ReadRestartMark{server.role}));
  return deployment.frontend().unix_ms() - mark.requested_ms < kRestartMarkLifetimeMs ? mark : RestartMark{};
}

// Returns the servers that the run of the mark has restarted. Returns none if anything else has started or stopped a
// server since, because the operator has then moved on and a new restart has its own reason.
std::vector<ServerName> already_restarted(const RestartMark& mark, const std::vector<ServerName>& servers,
                                          const ClusterFacts& facts) {
  if (mark.servers != servers || mark.pids.size() != servers.size()) return {};
  std::vector<ServerName> restarted;
  for (size_t i = 0; i < servers.size(); ++i) {
    const ServerFacts& found = *server_facts(facts, servers[i]);
    const bool changed = found.pid != mark.pids[i];
    if (changed && std::ranges::count(mark.in_progress, servers[i]) == 0) return {};
    if (found.running() && (changed || std::ranges::count(mark.finished, servers[i]) > 0)) {
      restarted.push_back(servers[i]);
    }
  }
  return restarted;
}

// Only the owner file shows that the data is this cluster's.
Fallible<void> check_data_is_own(const std::string& server, const HostFacts& host, const ServerFacts& found) {
  for (const DataDirFacts& dir : found.dirs) {
    // A directory without data is harmless. If it has a server's id, which an interrupted `apply` or `destroy` may have
    // left, the host must have a record of the cluster.
    const bool is_unused = !dir.has_data && (!dir.stored_id || !host.record.deploy_id.empty());
    if (dir.owned || is_unused) continue;
    return failure(fmt::format("kz has no record that {} is the data of {}", dir.path, server),
                   "check the hosts and directories in the file. If they are right, run `kz deploy apply` first, or "
                   "leave out --data and delete the data by hand");
  }
  return {};
}

// destroy_cluster() calls this before it asks for confirmation. `selection` leaves out the dead hosts, so each selected
// server has facts.
Fallible<void> check_destroy(const ClusterSpec& spec, const ClusterFacts& facts, const ServerFilter& selection,
                             bool delete_data) {
  // The file must describe the whole cluster: every registered broker, and every member that a host has recorded.
  if (const std::vector<int32_t> ids = unlisted_broker_ids(spec, facts); !ids.empty()) {
    return failure(fmt::format("broker {} uses this cluster, but no host in the file has its broker-id", ids.front()),
                   "add its host to the file, or stop that broker first");
  }
  for (const auto& [name, host] : facts.hosts) {
    for (const std::string& member : host.members) {
      if (host_named(spec, member) != nullptr) continue;
      return failure(fmt::format("{} is in a cluster with {}, which is missing from the file", name, member),
                     "check that this is the right file; leave a dead host out with --except HOST");
    }
  }
  KZ_RETURN_IF_ERROR(check_no_unmanaged_server(spec, facts, {}));
  if (!delete_data) return {};

  // Data is deleted only if it is where the file says, no unknown process may be using it, and it is this cluster's.
  for (const ServerName& server : selection.servers(spec)) {
    const ServerFacts& found = *server_facts(facts, server);
    if (found.current) KZ_RETURN_IF_ERROR(check_installed_data_dirs(spec, server, *found.current));
    if (!found.running() && std::ranges::any_of(found.ports, &PortFacts::busy)) {
      return failure(
          fmt::format("a process that kz deploy did not start listens on a port of {}, and may be using its data",
                      server_text(spec, server)),
          "stop that process first");
    }
    KZ_RETURN_IF_ERROR(check_data_is_own(server_text(spec, server), facts.hosts.at(server.host), found));
  }
  return {};
}

}  // namespace

bool ServerFilter::has_host(const std::string& name) const {
  return (hosts.empty() || std::ranges::count(hosts, name) > 0) && std::ranges::count(except, name) == 0;
}

std::vector<ServerName> ServerFilter::servers(const ClusterSpec& spec) const {
  std::vector<ServerName> selected;
  for (const Role each : kRoles) {
    for (const HostSpec* host : hosts_with(spec, each)) {
      if (has_host(host->name) && role.value_or(each) == each) selected.push_back({host->name, each});
    }
  }
  return selected;
}

Fallible<void> stop_hosts(const Deployment& deployment, const HostNames& hosts, Role role, Outage accepted,
                          const RunOptions& options) {
  if (hosts.empty()) return {};
  Frontend& frontend = deployment.frontend();
  const int64_t started_ms = frontend.monotonic_ms();
  std::map<std::string, BeginStep> steps;
  for (const std::string& host : hosts) steps[host] = {.role = role, .action = StepAction::kStop, .kill = options.kill};
  KZ_RETURN_IF_ERROR(run_steps(deployment, steps, accepted, options.stall_timeout_ms));
  frontend.completed(fmt::format("Stopped {} in {}", servers_text(deployment.spec(), hosts, role),
                                 seconds_text(frontend.monotonic_ms() - started_ms)));
  return {};
}

Fallible<void> start_servers(Deployment& deployment, const std::string& lock_owner, const ServerFilter& selection,
                             const RunOptions& options) {
  KZ_TRY(const ClusterFacts facts, lock_and_gather_facts(deployment, lock_owner, options.stall_timeout_ms));
  Plan plan;
  for (const ServerName& server : selection.servers(deployment.spec())) {
    const ServerFacts* found = server_facts(facts, server);
    if (found == nullptr || found->running()) continue;
    KZ_RETURN_IF_ERROR(require_installed(deployment.spec(), server, *found));
    plan.changes.push_back({.server = server, .kind = ChangeKind::kStart});
  }
  KZ_RETURN_IF_ERROR(run_plan(deployment, facts, plan, options_for(selection, options)));
  KZ_RETURN_IF_ERROR(deployment.require_all_hosts());
  if (plan.changes.empty()) deployment.frontend().print("Nothing to start.");
  return {};
}

Fallible<void> stop_servers(Deployment& deployment, const std::string& lock_owner, const ServerFilter& selection,
                            const RunOptions& options) {
  const ClusterSpec& spec = deployment.spec();
  Frontend& frontend = deployment.frontend();

  // The last argument awaits the starts and stops that an earlier run has left running, unless this run kills servers.
  KZ_TRY(const ClusterFacts facts,
         lock_and_gather_facts(deployment, lock_owner, options.stall_timeout_ms, !options.kill));
  KZ_RETURN_IF_ERROR(check_no_unmanaged_server(spec, facts, selection));

  const HostNames brokers = selected_running(spec, facts, selection, Role::kBroker);
  HostNames zookeepers = selected_running(spec, facts, selection, Role::kZooKeeper);
  // A broker that outlives ZooKeeper cannot shut down cleanly. If a broker's host is unreachable, that broker may be
  // running, so ZooKeeper is not stopped.
  const bool spare_zookeeper = deployment.reachable(Role::kBroker).size() < hosts_with(spec, Role::kBroker).size();
  const bool spared = spare_zookeeper && !zookeepers.empty();
  if (spare_zookeeper) zookeepers.clear();

  // The servers that keep running must be able to do without those that stop. Registered brokers that the file does not
  // list count as running, and so do the servers on unreachable hosts that are not selected.
  const auto some_remain = [&](Role role) {
    return std::ranges::any_of(hosts_with(spec, role), [&](const HostSpec* host) {
      const ServerFacts* found = server_facts(facts, {host->name, role});
      return (found == nullptr || found->running()) &&
             (!selection.has_host(host->name) || selection.role.value_or(role) != role);
    });
  };
  const bool brokers_remain = some_remain(Role::kBroker) || !unlisted_broker_ids(spec, facts).empty();
  const Outage accepted = options.accept_outage || !brokers_remain ? Outage::kAny : Outage::kNone;
  const Outage of_zookeeper = !options.accept_outage && some_remain(Role::kZooKeeper) ? Outage::kNone : accepted;
  KZ_RETURN_IF_ERROR(require_safe_stop(deployment, zookeepers, Role::kZooKeeper, of_zookeeper, 0));
  KZ_RETURN_IF_ERROR(require_safe_stop(deployment, brokers, Role::kBroker, accepted, 0));

  const int64_t count = std::ssize(brokers) + std::ssize(zookeepers);
  if (count > 0)
    KZ_RETURN_IF_ERROR(
        frontend.confirm(fmt::format("Stop {} of the cluster {}?", count_text(count, "server"), spec.name), ""));

  // Stop the brokers, and then ZooKeeper.
  KZ_RETURN_IF_ERROR(cancel_automatic_starts(deployment, facts, selection, Role::kBroker, options));
  if (accepted == Outage::kNone) {
    // The brokers stop one at a time, each after a new check, because each stop changes what the next would interrupt.
    for (const std::string& host : brokers) {
      KZ_RETURN_IF_ERROR(check_interrupt(frontend));
      KZ_RETURN_IF_ERROR(stop_hosts(deployment, {host}, Role::kBroker, accepted, options));
    }
  } else {
    KZ_RETURN_IF_ERROR(stop_brokers_together(deployment, facts, brokers, options));
  }
  if (!zookeepers.empty()) KZ_RETURN_IF_ERROR(check_interrupt(frontend));
  if (!spare_zookeeper)
    KZ_RETURN_IF_ERROR(cancel_automatic_starts(deployment, facts, selection, Role::kZooKeeper, options));
  KZ_RETURN_IF_ERROR(stop_hosts(deployment, zookeepers, Role::kZooKeeper, of_zookeeper, options));

  // The reachable servers have stopped, but the command still fails if a host was unreachable.
  Fallible<void> all = deployment.require_all_hosts();
  if (!all && spared) all.error().append("\nZooKeeper keeps running, because a broker may still need it");
  if (all && count == 0) frontend.print("Nothing to stop.");
  return all;
}

Fallible<bool> has_unfinished_restart(const Deployment& deployment, const ServerName& server) {
  KZ_TRY(const RestartMark mark, valid_restart_mark(deployment, server));
  return mark.requested_ms != 0;
}

Fallible<void> restart_servers(Deployment& deployment, const std::string& lock_owner, const ServerFilter& selection,
                               const RunOptions& options) {
  const ClusterSpec& spec = deployment.spec();
  KZ_RETURN_IF_ERROR(deployment.lock(lock_owner));
  for (const auto& [host, reason] : deployment.unreachable()) {
    if (std::ranges::count(selection.except, host) > 0) continue;
    return failure(reason.what(), fmt::format("repair the host, or restart the others with --except {}", host),
                   Errc::kUnreachable);
  }

  // The last argument awaits the starts and stops that an earlier run has left running, unless this run kills servers.
  KZ_TRY(const ClusterFacts facts,
         lock_and_gather_facts(deployment, lock_owner, options.stall_timeout_ms, !options.kill));

  // The restart mark on the first server's host records the progress. It lets this run skip the servers that an
  // interrupted run has restarted.
  const std::vector<ServerName> servers = selection.servers(spec);
  if (servers.empty()) return {};
  const ServerName& first = servers.front();
  KZ_TRY(const RestartMark earlier, valid_restart_mark(deployment, first));
  RestartMark mark{.servers = servers, .finished = already_restarted(earlier, servers, facts)};
  Plan plan;
  for (const ServerName& server : servers) {
    const ServerFacts& found = *server_facts(facts, server);
    KZ_RETURN_IF_ERROR(require_installed(spec, server, found));
    if (std::ranges::count(mark.finished, server) > 0) {
      deployment.frontend().completed("An unfinished run has already restarted " + server_text(spec, server));
    } else {
      plan.changes.push_back({.server = server, .kind = found.running() ? ChangeKind::kRestart : ChangeKind::kStart});
    }
  }
  KZ_RETURN_IF_ERROR(confirm_plan(deployment, facts, plan, options));

  // Update the mark before each step. The servers of the previous step have finished by then. The process ids let
  // already_restarted() see which servers have started or stopped since the mark was written.
  RunOptions run = options_for(selection, options);
  run.before_steps = [&](const ClusterFacts& now, const std::vector<ServerName>& next) -> Fallible<void> {
    mark.requested_ms = deployment.frontend().unix_ms();
    mark.finished.insert(mark.finished.end(), mark.in_progress.begin(), mark.in_progress.end());
    mark.in_progress = next;
    mark.pids.clear();
    for (const ServerName& server : servers) mark.pids.push_back(server_facts(now, server)->pid);
    KZ_RETURN_IF_ERROR(deployment.call(first.host, WriteRestartMark{first.role, mark}));
    return {};
  };
  const Fallible<void> result = run_plan(deployment, facts, plan, run);

  // The mark stays only after Ctrl-C or a lost connection. After any other failure the operator repairs something, and
  // all servers should then start with that repair. A WriteRestartMark without a mark removes it.
  const bool resumable =
      !result && (result.error().code == Errc::kCancelled || result.error().code == Errc::kUnreachable);
  const Fallible<Done> cleared = resumable ? Done{} : deployment.call(first.host, WriteRestartMark{.role = first.role});
  KZ_RETURN_IF_ERROR(result);
  KZ_RETURN_IF_ERROR(cleared);
  return {};
}

Fallible<void> destroy_cluster(Deployment& deployment, const std::string& lock_owner, bool delete_data,
                               const RunOptions& options, const HostNames& dead) {
  const ClusterSpec& spec = deployment.spec();
  Frontend& frontend = deployment.frontend();
  KZ_RETURN_IF_ERROR(deployment.lock(lock_owner));

  // The hosts named as dead must be exactly the unreachable ones.
  for (const HostSpec& host : spec.hosts) {
    const auto down = deployment.unreachable().find(host.name);
    if ((down != deployment.unreachable().end()) == (std::ranges::count(dead, host.name) > 0)) continue;
    if (down == deployment.unreachable().end()) {
      return failure(host.name + " is reachable, so it cannot be left out", "`kz deploy remove` takes out one host");
    }
    return failure(down->second.what(), "if the host is dead, add --except " + host.name, Errc::kUnreachable);
  }

  // The last argument awaits the starts and stops that an earlier run has left running, unless this run kills servers.
  KZ_TRY(const ClusterFacts facts,
         lock_and_gather_facts(deployment, lock_owner, options.stall_timeout_ms, !options.kill));
  const ServerFilter selection{.except = dead};
  KZ_RETURN_IF_ERROR(check_destroy(spec, facts, selection, delete_data));
  Findings edits;
  for (const ServerName& server : selection.servers(spec)) check_unit_is_unedited(server, facts, edits);
  if (!options.overwrite_edits) KZ_RETURN_IF_ERROR(reject_problems(frontend, edits));

  std::string preview;
  for (const ServerName& server : selection.servers(spec)) {
    const std::vector<std::string> listed = data_dirs(deployment.host(server.host), server.role);
    preview += fmt::format("{}: stop and uninstall; {} {}\n", server_text(spec, server),
                           delete_data ? "DELETE" : "keep", fmt::join(listed, ", "));
  }
  for (const std::string& host : dead)
    preview += host + " is left out, so its servers stay installed and keep their data\n";
  frontend.print(preview);
  KZ_RETURN_IF_ERROR(frontend.confirm(
      fmt::format("Destroy the cluster {}{}?", spec.name, delete_data ? " with all its data" : ""), spec.name));

  // Stop the brokers before ZooKeeper, and uninstall nothing until all servers have stopped.
  KZ_RETURN_IF_ERROR(cancel_automatic_starts(deployment, facts, {}, Role::kBroker, options));
  KZ_RETURN_IF_ERROR(stop_brokers_together(deployment, facts, running_hosts(spec, facts, Role::kBroker), options));
  KZ_RETURN_IF_ERROR(cancel_automatic_starts(deployment, facts, {}, Role::kZooKeeper, options));
  KZ_RETURN_IF_ERROR(
      stop_hosts(deployment, running_hosts(spec, facts, Role::kZooKeeper), Role::kZooKeeper, Outage::kAny, options));
  KZ_RETURN_IF_ERROR(check_interrupt(frontend));

  const auto uninstall = [&](const HostSpec& host) -> Fallible<void> {
    for (const Role role : {Role::kBroker, Role::kZooKeeper}) {
      if (host.has(role))
        KZ_RETURN_IF_ERROR(deployment.call(host.name, Uninstall{.role = role, .delete_data = delete_data}));
    }
    return {};
  };
  KZ_RETURN_IF_ERROR(deployment.for_each(deployment.reachable(), uninstall));
  frontend.completed(fmt::format("Uninstalled the cluster {}{}", spec.name,
                                 delete_data ? " and deleted its data" : "; its data and keys stay"));
  return {};
}

}  // namespace kz::deploy
