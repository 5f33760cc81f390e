#include "cmd/deploy/operations/apply.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "cmd/deploy/model/cluster_requests.h"
#include "cmd/deploy/operations/broker_roll.h"
#include "cmd/deploy/operations/certificates.h"
#include "cmd/deploy/operations/ensemble.h"
#include "cmd/deploy/operations/lifecycle.h"
#include "cmd/deploy/operations/records.h"
#include "cmd/deploy/operations/steps.h"
#include "cmd/deploy/operations/survey.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/preflight.h"
#include "cmd/deploy/planning/secure_settings.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"

namespace kz::deploy {
namespace {

// The brokers have recovered by then, so a canary that fails for this long will not succeed later.
constexpr int64_t kCanaryTimeoutMs = 60'000;

void append_findings(Findings& findings, Findings more) { std::ranges::move(more, std::back_inserter(findings)); }

Plan direct_plan(const ClusterSpec& spec, const ClusterFacts& facts, bool overwrite_edits) {
  return plan_changes(spec, facts, wanted_releases(spec, facts), overwrite_edits);
}

Fallible<ClusterFacts> gather_facts_and_binaries(Deployment& deployment) {
  KZ_TRY(ClusterFacts facts, gather_facts(deployment));
  KZ_RETURN_IF_ERROR(select_binaries(deployment, facts));
  return facts;
}

Fallible<void> add_certificate_plan(Deployment& deployment, Plan& plan) {
  KZ_TRY(const ClusterCertificates certificates, gather_certificates(deployment));
  KZ_TRY(plan.certificates, plan_live_certificates(deployment, certificates));
  append_findings(plan.findings, std::exchange(plan.certificates.findings, {}));
  return {};
}

// Takes the ensemble to within one voter of the spec, and then plans the rest again.
Fallible<void> change_members_in_steps(Deployment& deployment, const ApplyOptions& options, ClusterFacts& facts,
                                       Plan& plan) {
  if (!next_membership_step(deployment.spec(), facts)) return {};

  KZ_RETURN_IF_ERROR(stage_plan(deployment, facts, plan));
  RunOptions run = options.run;
  run.role_order = {Role::kZooKeeper};

  while (const std::optional<ClusterSpec> step = next_membership_step(deployment.spec(), facts)) {
    Targets targets = wanted_releases(*step, facts);
    std::erase_if(targets, [](const auto& entry) { return entry.first.role != Role::kZooKeeper; });
    const Plan partial = plan_changes(*step, facts, targets, options.run.overwrite_edits);
    if (partial.changes.empty()) return failure("cannot change the members of the ZooKeeper ensemble one at a time");
    KZ_RETURN_IF_ERROR(reject_only_problems(deployment.frontend(), partial.findings));
    KZ_RETURN_IF_ERROR(check_outages(deployment, facts, partial, run));
    KZ_RETURN_IF_ERROR(run_plan(deployment, facts, partial, run));
    KZ_TRY(facts, gather_facts_and_binaries(deployment));
  }

  plan = direct_plan(deployment.spec(), facts, options.run.overwrite_edits);
  return reject_only_problems(deployment.frontend(), plan.findings);
}

std::vector<int32_t> reachable_broker_ids(const Deployment& deployment) {
  std::vector<int32_t> ids;
  for (const std::string& host : deployment.reachable(Role::kBroker)) ids.push_back(deployment.host(host).broker->id);
  return ids;
}

// Whether `apply` may go on without the unreachable hosts. A member that is down catches up with a later `apply`,
// unless this one turns security on or off, after which it could not talk to the others. An unreachable host that no
// other host lists as a member has never been installed, and is more likely a mistake in the file.
bool may_leave_out_hosts(const Deployment& deployment, const ClusterFacts& facts) {
  const ClusterSpec& spec = deployment.spec();
  return deployment.require_no_foreign_host() && std::ranges::all_of(deployment.unreachable(), [&](const auto& down) {
           return std::ranges::any_of(facts.hosts, [&](const auto& entry) {
             const HostFacts& host = entry.second;
             const std::optional<Release>& release = host.broker.current ? host.broker.current : host.zookeeper.current;
             return release && is_secure_release(deployment.host(entry.first), *release) == spec.secure &&
                    std::ranges::count(host.members, down.first) > 0;
           });
         });
}

// Removes the findings about missing log directories that a broker can do without. They must not stop `apply`, and
// roll_brokers() prints them as warnings.
void drop_offline_dir_findings(const Deployment& deployment, const ClusterFacts& facts, Findings& findings) {
  for (const std::string& name : deployment.reachable(Role::kBroker)) {
    const HostFacts& host = facts.hosts.at(name);
    if (!serves_without_missing_data(deployment.host(name), host.broker.current, host)) continue;
    for (const Finding& missing : missing_data_findings(deployment.host(name), Role::kBroker, host)) {
      std::erase(findings, missing);
    }
  }
}

// Fails if a broker of the plan cannot restart safely while a host is down. Its restart would wait in vain for the
// replicas on that host.
Fallible<void> check_restarts_without_hosts(const Deployment& deployment, const ClusterFacts& facts, const Plan& plan) {
  if (deployment.unreachable().empty() || !facts.kafka) return {};

  // The brokers that are down on reachable hosts are no obstacle, because the plan starts them first.
  const std::vector<int32_t> ids = reachable_broker_ids(deployment);
  if (std::ranges::all_of(facts.kafka->down_brokers, [&ids](int32_t id) { return std::ranges::count(ids, id) > 0; }))
    return {};

  for (const ServerChange& change : plan.changes) {
    if (change.server.role != Role::kBroker || change.kind != ChangeKind::kRestart) continue;
    const CheckBrokerStop request{.broker = deployment.host(change.server.host).broker->id, .recheck = false};
    KZ_TRY(const StopVerdict verdict, deployment.call_kafka(request));
    if (verdict.blocking_count == 0) continue;
    const auto& [down, reason] = *deployment.unreachable().begin();
    return failure(fmt::format("{}\nwithout {}, {} cannot restart:{}", reason.what(), down,
                               server_text(deployment.spec(), change.server),
                               partition_lines(verdict.blocking, verdict.blocking_count)),
                   fmt::format("bring the host back, or run `kz deploy replace {} NEW-HOST`", down));
  }
  return {};
}

// The operator has accepted that these brokers reuse the id of one that was removed while it was down.
Fallible<void> allow_retired_ids(const Deployment& deployment, const ClusterFacts& facts,
                                 const std::vector<int32_t>& new_brokers) {
  for (const RemovedHost& removed : removed_hosts(facts)) {
    if (!removed.broker_id || std::ranges::count(new_brokers, *removed.broker_id) == 0) continue;
    KZ_RETURN_IF_ERROR(deployment.call_kafka(RetireBroker{*removed.broker_id, false}));
  }
  return {};
}

Fallible<Plan> complete_plan(Deployment& deployment, const ClusterFacts& facts, bool overwrite_edits) {
  Plan plan = wanted_plan(deployment.spec(), facts, overwrite_edits);
  KZ_RETURN_IF_ERROR(add_certificate_plan(deployment, plan));
  add_stored_overrides(deployment, facts, plan);
  return plan;
}

// Uninstalls the hosts that were removed from the cluster while they were down, and are in the file again. Each ends up
// as if `remove` had reached it, so that it can join as a new host.
Fallible<void> uninstall_returned_hosts(Deployment& deployment, const ApplyOptions& options, ClusterFacts& facts) {
  // Such a host may still list another one as a member, so the facts are gathered again after each.
  for (size_t left = facts.hosts.size(); left > 0; --left) {
    const auto found = std::ranges::find_if(facts.hosts, [](const auto& entry) { return entry.second.returned; });
    if (found == facts.hosts.end()) break;
    const std::string name = found->first;

    Findings edits;
    for (const Role role : kRoles) check_unit_is_unedited({name, role}, facts, edits);
    if (!options.run.overwrite_edits) KZ_RETURN_IF_ERROR(reject_problems(deployment.frontend(), edits));
    if (!options.run.confirmed) {
      KZ_RETURN_IF_ERROR(deployment.frontend().confirm(
          name + " was removed from the cluster. Uninstall its earlier servers, and keep their data?", ""));
    }

    for (const Role role : {Role::kBroker, Role::kZooKeeper}) {
      const BeginStep stop{.role = role, .action = StepAction::kStop, .kill = options.run.kill};
      if (found->second.server(role).current)
        KZ_RETURN_IF_ERROR(run_steps(deployment, {{name, stop}}, Outage::kAny, options.run.stall_timeout_ms));
      KZ_RETURN_IF_ERROR(deployment.call(name, Uninstall{.role = role, .leaves_cluster = true}));
    }

    deployment.frontend().completed("Uninstalled the earlier servers of " + name + "; their data stays");
    KZ_RETURN_IF_ERROR(deployment.reconnect(name, options.lock_owner));
    KZ_TRY(facts, gather_facts(deployment));
  }
  return {};
}

Fallible<void> check_rollback_keeps_members(const ClusterFacts& facts, const Targets& targets) {
  for (const auto& [server, target] : targets) {
    if (server.role != Role::kZooKeeper) continue;
    const zk::QuorumConfig now = server_membership(facts, server.host);
    if (now.empty() || now.voters() == release_membership(target).voters()) continue;
    return failure("the last change added or removed a ZooKeeper server, which a rollback cannot undo",
                   "remove a server with `kz deploy remove`, or add it to the file and run `kz deploy apply`");
  }
  return {};
}

// Produces and consumes a record through each of the brokers. See RunCanary.
Fallible<void> verify_brokers(Deployment& deployment, const std::vector<int32_t>& brokers, int64_t stall_timeout_ms) {
  Frontend& frontend = deployment.frontend();
  frontend.progress("producing and consuming a test record");
  const WaitOptions options{.stall_timeout_ms = std::min(stall_timeout_ms, kCanaryTimeoutMs), .interruptible = false};
  KZ_RETURN_IF_ERROR(
      retry_while_unavailable(frontend, options, [&] { return deployment.call_kafka(RunCanary{brokers}); }));
  frontend.completed(fmt::format("Produced and consumed a record on {}", count_text(std::ssize(brokers), "broker")));
  return {};
}

}  // namespace

Plan wanted_plan(const ClusterSpec& spec, const ClusterFacts& facts, bool overwrite_edits) {
  Plan plan = direct_plan(spec, facts, overwrite_edits);
  if (const std::optional<ClusterSpec> step = next_membership_step(spec, facts)) {
    // The planner rejects changing several voters at once, so the findings are those of the first step.
    Plan first = direct_plan(*step, facts, overwrite_edits);
    plan.findings = std::move(first.findings);
    plan.findings.push_back(Finding::note("voters_change_in_steps", "ZooKeeper"));
  }
  return plan;
}

Fallible<Findings> check_cluster(Deployment& deployment) {
  Findings findings;
  for (const auto& entry : deployment.unreachable()) {
    findings.push_back(error_finding(Level::kProblem, "host_unreachable", "", entry.second));
  }

  KZ_TRY(ClusterFacts facts, gather_facts_and_binaries(deployment));
  KZ_TRY(Findings preflight, run_preflight(deployment, facts));
  append_findings(findings, std::move(preflight));
  // No running broker responds, and gather_facts() has printed the cause. Only `check` reports this. `apply` goes on,
  // because its change may be the repair.
  if (!facts.kafka && !running_hosts(deployment.spec(), facts, Role::kBroker).empty()) {
    findings.push_back(Finding::problem("cluster_unchecked", "cluster " + deployment.spec().name));
  }

  if (!deployment.unreachable().empty()) return findings;
  KZ_TRY(Plan plan, complete_plan(deployment, facts, false));
  append_findings(findings, std::move(plan.findings));
  KZ_TRY(Findings blocked, sandbox_findings(deployment, plan));
  append_findings(findings, std::move(blocked));
  return findings;
}

Fallible<Plan> plan_cluster(Deployment& deployment, bool overwrite_edits) {
  KZ_TRY(const ClusterFacts facts, gather_facts_and_binaries(deployment));
  if (!may_leave_out_hosts(deployment, facts)) KZ_RETURN_IF_ERROR(deployment.require_all_hosts());
  KZ_TRY(Plan plan, complete_plan(deployment, facts, overwrite_edits));
  append_findings(plan.findings, older_file_findings(deployment.spec(), facts, plan, Level::kWarning));
  append_findings(plan.findings, security_loss_findings(deployment.spec(), facts, plan, Level::kWarning));
  append_findings(plan.findings, check_spec(deployment.spec()));
  append_findings(plan.findings, check_hosts(deployment.spec(), facts));
  for (const auto& entry : deployment.unreachable()) {
    plan.findings.push_back(Finding::problem("host_left_out", "", {{"error", entry.second.what()}}));
  }
  return plan;
}

Fallible<ApplyResult> apply_cluster(Deployment& deployment, const ApplyOptions& options) {
  const ClusterSpec& spec = deployment.spec();
  Frontend& frontend = deployment.frontend();

  // Lock the hosts, and compare them with the spec. `may_claim` accepts installed hosts that have no record of their
  // cluster yet, because claim_hosts() writes those records below.
  deployment.may_claim = true;
  KZ_TRY(ClusterFacts facts, lock_and_gather_facts(deployment, options.lock_owner, options.run.stall_timeout_ms));
  if (!may_leave_out_hosts(deployment, facts)) KZ_RETURN_IF_ERROR(deployment.require_all_hosts());
  KZ_RETURN_IF_ERROR(uninstall_returned_hosts(deployment, options, facts));
  KZ_RETURN_IF_ERROR(select_binaries(deployment, facts));
  KZ_TRY(Plan plan, complete_plan(deployment, facts, options.run.overwrite_edits));
  // `kz deploy replace` sets only_host, to install the new host before any other server changes.
  const auto is_other = [&](const std::string& host) { return options.only_host.value_or(host) != host; };
  std::erase_if(plan.changes, [&](const ServerChange& change) { return is_other(change.server.host); });
  ApplyResult result{.changed = !plan.empty()};

  // Check the hosts and the plan, and ask the operator. Without changes, the preflight is skipped: its test connections
  // would show up in the logs of a cluster that is meant to stay untouched.
  KZ_TRY(Findings findings, result.changed ? run_preflight(deployment, facts) : check_hosts(spec, facts));
  for (const ServerName& server : ServerFilter{}.servers(spec)) {
    const std::string label = server_label(server.host, server.role);
    if (is_other(server.host)) std::erase_if(findings, [&](const Finding& finding) { return finding.where == label; });
  }
  drop_offline_dir_findings(deployment, facts, findings);
  KZ_RETURN_IF_ERROR(reject_problems(frontend, findings));
  // An outdated copy of cluster.toml would undo later changes or bring removed hosts back. confirm_plan() fails on
  // these findings. `new_host`, which `replace` sets, may have the name of a removed host, but not its server ids.
  if (!options.run.accept_older_file) {
    append_findings(plan.findings, older_file_findings(spec, facts, plan, Level::kProblem, options.new_host));
  }
  KZ_RETURN_IF_ERROR(check_restarts_without_hosts(deployment, facts, plan));
  KZ_RETURN_IF_ERROR(confirm_plan(deployment, facts, plan, options.run));
  KZ_RETURN_IF_ERROR(claim_hosts(deployment, facts));

  std::vector<int32_t> new_brokers;
  for (const ServerChange& change : plan.changes) {
    if (change.server.role != Role::kBroker || change.kind != ChangeKind::kInstall) continue;
    new_brokers.push_back(deployment.host(change.server.host).broker->id);
  }
  result.installed = !new_brokers.empty();

  // Run the plan. Certificates are issued after staging, which creates the user and directories of a new host. A change
  // of the ensemble takes several runs, and only the first has certificates to issue.
  CertificatePlan certificates = plan.certificates;
  ApplyOptions steps = options;
  steps.run.after_staging = [&] { return run_certificate_plan(deployment, std::exchange(certificates, {}), nullptr); };
  // The ban on a removed broker's id is stored in ZooKeeper. It is lifted once ZooKeeper is ready, before the new
  // brokers start.
  steps.run.after_role = [&](Role role) -> Fallible<void> {
    if (role != Role::kZooKeeper) return {};
    return allow_retired_ids(deployment, facts, new_brokers);
  };
  KZ_RETURN_IF_ERROR(change_members_in_steps(deployment, steps, facts, plan));
  KZ_RETURN_IF_ERROR(run_plan(deployment, facts, plan, steps.run));

  // Except with only_host, the hosts record the spec as applied, even if role_order has left out the brokers. `replace`
  // leaves them out while it adds a ZooKeeper server, so that they restart only once, with the final ensemble.
  if (options.only_host) return result;
  KZ_RETURN_IF_ERROR(record_apply(deployment, facts));

  // Verify the brokers with a test record.
  const std::vector<int32_t> brokers = reachable_broker_ids(deployment);
  if (brokers.empty()) return result;
  const WaitOptions wait{.stall_timeout_ms = options.run.stall_timeout_ms, .interruptible = false};
  const auto query = [&] { return deployment.call_kafka(QueryKafka{.overrides = false}); };
  KZ_TRY(const KafkaState kafka, retry_while_unavailable(frontend, wait, query));
  // Without changes, verification is still due if an earlier run ended before it (the file has no cluster id yet) or
  // during it (the canary topic still exists).
  const bool verification_unfinished = spec.cluster_id.empty() || kafka.has_canary_topic;
  if (result.changed || verification_unfinished) {
    KZ_RETURN_IF_ERROR(verify_brokers(deployment, brokers, options.run.stall_timeout_ms));
  }

  result.cluster_id = kafka.cluster_id;
  for (const BrokerState& broker : kafka.brokers) {
    const bool is_new = std::ranges::count(new_brokers, broker.id) > 0;
    if (is_new && broker.replica_count == 0 && kafka.partition_count > 0) result.empty_brokers.push_back(broker.id);
  }
  return result;
}

Fallible<bool> roll_back_cluster(Deployment& deployment, const ApplyOptions& options) {
  const ClusterSpec& spec = deployment.spec();
  // The spec's binary is not needed, and may be the reason for the rollback.
  KZ_RETURN_IF_ERROR(deployment.lock(options.lock_owner));
  KZ_RETURN_IF_ERROR(deployment.require_all_hosts());
  KZ_TRY(const ClusterFacts facts, lock_and_gather_facts(deployment, options.lock_owner, options.run.stall_timeout_ms));

  const Targets targets = rollback_releases(spec, facts);
  KZ_RETURN_IF_ERROR(check_rollback_keeps_members(facts, targets));
  RunOptions run = options.run;
  run.history = History::kUndo;
  Plan plan = plan_changes(spec, facts, targets, options.run.overwrite_edits);
  add_stored_overrides(deployment, facts, plan);
  KZ_RETURN_IF_ERROR(confirm_plan(deployment, facts, plan, run));
  KZ_RETURN_IF_ERROR(run_plan(deployment, facts, plan, run));
  return !plan.changes.empty();
}

}  // namespace kz::deploy
