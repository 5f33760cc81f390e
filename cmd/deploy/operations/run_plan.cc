#include "cmd/deploy/operations/run_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <string>
#include <utility>

#include "cmd/deploy/model/cluster_requests.h"
#include "cmd/deploy/operations/broker_roll.h"
#include "cmd/deploy/operations/ensemble.h"
#include "cmd/deploy/operations/records.h"
#include "cmd/deploy/operations/roll.h"
#include "cmd/deploy/operations/survey.h"
#include "cmd/deploy/operations/zookeeper_roll.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/overrides.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"

namespace kz::deploy {
namespace {

// A server's current release is on the host already.
bool needs_staging(const ServerChange& change) { return !change.target.id.empty(); }

Fallible<void> stage_host(const Deployment& deployment, const ClusterFacts& facts, const Plan& plan,
                          const std::string& host) {
  for (const ServerChange& change : plan.changes) {
    if (change.server.host != host || !needs_staging(change)) continue;
    const PrepareHost prepare{facts.hosts.at(host).members, {change.server.role}};
    KZ_RETURN_IF_ERROR(deployment.call(host, prepare));

    // The selected binary is installed only if the release uses it. A rollback uses an earlier one, which the host has
    // kept.
    const auto binary = facts.binaries.find(host);
    if (binary != facts.binaries.end() && binary->second.sha256 == change.target.binary_sha256) {
      KZ_TRY(Agent* const agent, deployment.agent(host));
      KZ_RETURN_IF_ERROR(agent->install_binary(binary->second.path, binary->second.sha256));
    }
    KZ_RETURN_IF_ERROR(deployment.call(host, StageRelease{change.target}));
  }
  return {};
}

// Adds the hosts of the spec to each host's list of members. This comes after the staging, so that a new host that
// cannot be prepared can simply be deleted from the file again.
Fallible<void> record_members(const Deployment& deployment, const ClusterFacts& facts) {
  return edit_members(deployment, facts, deployment.reachable(), [&](HostNames& members) {
    for (const HostSpec& host : deployment.spec().hosts) {
      if (std::ranges::count(members, host.name) == 0) members.push_back(host.name);
    }
  });
}

// Fails if the data of a server in the plan is missing. A broker that started in an empty mount point would begin its
// partitions again at offset 0.
Fallible<void> require_data(const Deployment& deployment, const ClusterFacts& facts, const Plan& plan) {
  Findings findings;
  for (const ServerChange& change : plan.changes) {
    const auto& [host, role] = change.server;
    const HostFacts& found = facts.hosts.at(host);
    if (found.returned) return reject_problems(deployment.frontend(), {returned_host_finding(host)});
    const std::optional<Release> release = change.target.id.empty() ? found.server(role).current : change.target;
    if (serves_without_missing_data(deployment.host(host), release, found)) continue;
    std::ranges::move(missing_data_findings(deployment.host(host), role, found), std::back_inserter(findings));
  }
  return reject_only_problems(deployment.frontend(), findings);
}

int64_t count_changes(const Plan& plan, ChangeKind kind) {
  return std::ranges::count(plan.changes, kind, &ServerChange::kind);
}

// A failed read is only a warning, because ZooKeeper may require a login that only the brokers have.
void check_stored_overrides(const Deployment& deployment, const ClusterFacts& facts, const Plan& plan, Findings& out) {
  for (const ServerChange& change : plan.changes) {
    if (change.server.role != Role::kBroker || !needs_staging(change)) continue;
    const HostSpec& host = deployment.host(change.server.host);
    const BrokerState* registered = registered_broker(facts, host.broker->id);
    if (registered != nullptr && !registered->overrides_unknown) continue;

    const Fallible<BrokerState> stored = deployment.call_kafka(ReadStoredOverrides{host.broker->id});
    if (!stored) {
      out.push_back(Finding::warning("dynamic_settings_unchecked", server_label(host.name, Role::kBroker),
                                     {{"error", stored.error().what()}, {"remedy", stored.error().remedy}}));
      break;
    }
    check_overrides(deployment.spec(), facts, host, change.target, *stored, out);
  }
}

}  // namespace

void add_stored_overrides(const Deployment& deployment, const ClusterFacts& facts, Plan& plan) {
  if (zookeeper_leader(facts.zookeeper)) check_stored_overrides(deployment, facts, plan, plan.findings);
}

Fallible<void> check_outages(Deployment& deployment, const ClusterFacts& facts, const Plan& plan,
                             const RunOptions& options) {
  Findings outages;
  const Level level = options.accept_outage ? Level::kWarning : Level::kProblem;

  // `kz deploy replace` sets accept_quorum_loss if the ZooKeeper host that it replaces cannot be reached. The ensemble
  // is then a voter short until the others have restarted, and that verb has already told the operator.
  if (const std::string server = zookeeper_outage(deployment.spec(), facts, plan);
      !server.empty() && !options.accept_quorum_loss) {
    outages.push_back(Finding::of(level, "restart_loses_quorum", server));
  }

  // Only partitions that a restart interrupts by design count here. The roll waits for those that are merely lagging.
  for (const ServerChange& change : plan.changes) {
    if (!facts.kafka || change.server.role != Role::kBroker || change.kind != ChangeKind::kRestart) continue;
    // Only the check right before a stop needs `recheck`, which reads the state twice. `outages` lists the partitions
    // that have too few replicas to stay available without this broker.
    const CheckBrokerStop request{.broker = deployment.host(change.server.host).broker->id, .recheck = false};
    const Fallible<StopVerdict> verdict = deployment.call_kafka(request);
    if (!verdict && verdict.error().code == Errc::kUnavailable) break;  // each restart checks again
    KZ_RETURN_IF_ERROR(verdict);
    if (verdict->outage_count == 0) continue;
    outages.push_back(Finding::of(
        level, "restart_interrupts", server_text(deployment.spec(), change.server),
        {{"count", verdict->outage_count}, {"details", partition_lines(verdict->outages, verdict->outage_count)}}));
  }

  deployment.frontend().print_findings(outages);
  if (!has_problem(outages)) return {};
  return failure("stopped because the restarts would cause an outage", "add --accept-outage to restart anyway");
}

Fallible<Findings> sandbox_findings(const Deployment& deployment, const Plan& plan) {
  std::map<std::string, Findings> by_host;
  for (const std::string& host : deployment.reachable()) by_host[host];
  KZ_RETURN_IF_ERROR(deployment.for_each(deployment.reachable(), [&](const HostSpec& host) -> Fallible<void> {
    for (const ServerChange& change : plan.changes) {
      if (change.server.host != host.name || change.target.unit.empty()) continue;
      KZ_TRY(Findings found, deployment.call(host.name, CheckSandbox{change.target}));
      for (Finding& finding : found) finding.where = server_label(host.name, change.server.role);
      std::ranges::move(found, std::back_inserter(by_host.at(host.name)));
    }
    return {};
  }));
  Findings findings;
  for (auto& entry : by_host) std::ranges::move(entry.second, std::back_inserter(findings));
  return findings;
}

Fallible<void> stage_plan(Deployment& deployment, const ClusterFacts& facts, const Plan& plan) {
  HostNames hosts = deployment.reachable();
  std::erase_if(hosts, [&plan](const std::string& host) {
    return std::ranges::none_of(plan.changes, [&host](const ServerChange& change) {
      return change.server.host == host && needs_staging(change);
    });
  });
  if (hosts.empty()) return {};

  Frontend& frontend = deployment.frontend();
  const int64_t started_ms = frontend.monotonic_ms();
  const std::string count = count_text(std::ssize(hosts), "host");
  frontend.progress("staging the files on " + count);
  KZ_RETURN_IF_ERROR(
      deployment.for_each(hosts, [&](const HostSpec& host) { return stage_host(deployment, facts, plan, host.name); }));

  // The sandbox is checked after the staging, which creates the user and the directories of a new host.
  KZ_TRY(const Findings blocked, sandbox_findings(deployment, plan));
  KZ_RETURN_IF_ERROR(reject_only_problems(frontend, blocked));
  KZ_RETURN_IF_ERROR(record_members(deployment, facts));
  frontend.completed(
      fmt::format("Staged the files on {} in {}", count, seconds_text(frontend.monotonic_ms() - started_ms)));
  return {};
}

Fallible<void> run_plan(Deployment& deployment, const ClusterFacts& facts, const Plan& plan,
                        const RunOptions& options) {
  KZ_RETURN_IF_ERROR(check_interrupt(deployment.frontend()));
  KZ_RETURN_IF_ERROR(require_data(deployment, facts, plan));
  KZ_RETURN_IF_ERROR(stage_plan(deployment, facts, plan));
  KZ_RETURN_IF_ERROR(claim_data_dirs(deployment, facts, plan));
  if (options.after_staging) KZ_RETURN_IF_ERROR(options.after_staging());

  ClusterFacts observed = facts;
  bool has_restarted = false;
  for (const Role role : options.role_order) {
    const auto has_role = [role](const ServerChange& change) { return change.server.role == role; };
    if (std::ranges::any_of(plan.changes, has_role)) KZ_RETURN_IF_ERROR(check_interrupt(deployment.frontend()));
    Roll roll(deployment, observed, options, role, plan, has_restarted);
    KZ_RETURN_IF_ERROR(role == Role::kBroker ? roll_brokers(roll) : roll_zookeeper(roll));
    if (role == Role::kZooKeeper) {
      // The plan has these warnings already if ZooKeeper was serving when it was made.
      const auto reject = zookeeper_leader(facts.zookeeper) ? reject_only_problems : reject_problems;
      Findings findings;
      check_stored_overrides(deployment, facts, plan, findings);
      KZ_RETURN_IF_ERROR(reject(deployment.frontend(), findings));
    }
    if (options.after_role) KZ_RETURN_IF_ERROR(options.after_role(role));
  }
  return {};
}

Fallible<void> confirm_plan(Deployment& deployment, const ClusterFacts& facts, const Plan& plan,
                            const RunOptions& options) {
  Frontend& frontend = deployment.frontend();
  if (!plan.empty()) frontend.print(plan_text(plan));
  KZ_RETURN_IF_ERROR(reject_problems(frontend, plan.findings));
  const Level insecure = options.accept_insecure ? Level::kWarning : Level::kProblem;
  KZ_RETURN_IF_ERROR(reject_problems(frontend, security_loss_findings(deployment.spec(), facts, plan, insecure)));
  KZ_RETURN_IF_ERROR(require_data(deployment, facts, plan));
  KZ_RETURN_IF_ERROR(check_outages(deployment, facts, plan, options));

  // Ask one question, about the most disruptive kind of change. Installing or merely starting servers needs none.
  if (options.confirmed) return {};
  if (const int64_t restarts = count_changes(plan, ChangeKind::kRestart); restarts > 0) {
    return frontend.confirm(
        fmt::format("Restart {}{}?", count_text(restarts, "server"), restarts > 1 ? ", one at a time" : ""), "");
  }
  const int64_t stopped = std::ranges::count_if(plan.changes, [](const ServerChange& change) {
    return change.kind == ChangeKind::kStart && !change.differences.empty();
  });
  if (stopped > 0) return frontend.confirm(fmt::format("Change and start {}?", count_text(stopped, "server")), "");
  return {};
}

}  // namespace kz::deploy
