#include "cmd/deploy/operations/migrate.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "cmd/deploy/model/apache_requests.h"
#include "cmd/deploy/model/layout.h"
#include "cmd/deploy/operations/apply.h"
#include "cmd/deploy/operations/ensemble.h"
#include "cmd/deploy/operations/records.h"
#include "cmd/deploy/operations/survey.h"
#include "cmd/deploy/planning/apache_config.h"
#include "cmd/deploy/planning/apache_release.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/migration.h"
#include "cmd/deploy/planning/preflight.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"

namespace kz::deploy {
namespace {

Fallible<void> require_adoption(const ClusterSpec& spec) {
  if (is_adopted(spec)) return {};
  return failure("the file describes no server of Apache",
                 "`kz deploy adopt` writes the file for a running Apache cluster");
}

Fallible<ClusterFacts> begin_migration_change(Deployment& deployment, const MigrationOptions& options) {
  KZ_RETURN_IF_ERROR(require_adoption(deployment.spec()));
  deployment.may_claim = true;
  return begin_change(deployment, options.lock_owner, options.run.stall_timeout_ms);
}

Fallible<ClusterFacts> facts_with_binaries(Deployment& deployment) {
  KZ_RETURN_IF_ERROR(deployment.require_all_hosts());
  KZ_TRY(ClusterFacts facts, gather_facts(deployment));
  KZ_RETURN_IF_ERROR(select_binaries(deployment, facts));
  return facts;
}

// An outdated copy of the file would undo later changes, as with `apply`. It is judged by what it would change on all
// servers, because a run for some of them also records it as the latest. What --finish adds to the plan does not count.
Fallible<cmd::Findings> outdated_file_findings(const ClusterSpec& spec, const ClusterFacts& facts,
                                               const RunOptions& options) {
  if (options.accept_older_file) return cmd::Findings{};

  // A host that 0.3.0 has added during the migration has a release only with kKzOnly.
  Fallible<Targets> all = wanted_releases(spec, facts, Implementation::kKz);
  if (!all) all = wanted_releases(spec, facts, Implementation::kKzOnly);
  KZ_RETURN_IF_ERROR(all);
  return older_file_findings(spec, facts, plan_changes(spec, facts, *all), cmd::Level::kProblem);
}

// Returns the targets of the adopted servers that the options select.
Fallible<Targets> adopted_targets(const ClusterSpec& spec, const ClusterFacts& facts, const MigrationOptions& options,
                                  Implementation implementation) {
  KZ_TRY(Targets targets, wanted_releases(spec, facts, implementation));
  const std::vector<ServerName> selected = options.selection.servers(spec);
  std::erase_if(targets, [&](const auto& entry) {
    const ServerName& server = entry.first;
    return apache_install(*host_named(spec, server.host), server.role) == nullptr ||
           std::ranges::count(selected, server) == 0;
  });
  return targets;
}

// The hosts whose next start runs Apache's server of this role.
HostNames hosts_on_apache(const ClusterSpec& spec, const ClusterFacts& facts, Role role) {
  HostNames names;
  for (const HostSpec& host : spec.hosts) {
    if (selects_apache(host, role, facts)) names.push_back(host.name);
  }
  return names;
}

bool is_ensemble_stopped(const ClusterSpec& spec, const ClusterFacts& facts) {
  return !facts.zookeeper.empty() && !facts.kafka &&
         are_known_idle(facts.zookeeper, running_hosts(spec, facts, Role::kZooKeeper));
}

// Returns the obstacles to replacing Apache's servers with the releases in `targets`. They come from three checks: of
// the facts, of `kz doctor` on each host, and of the sandbox of the new systemd units. Equal findings of several
// servers are merged.
Fallible<cmd::Findings> migration_findings(Deployment& deployment, const ClusterFacts& facts, const Targets& targets) {
  cmd::Findings findings = check_migration(deployment.spec(), facts, targets);
  for (const std::string& host : running_hosts(deployment.spec(), facts, Role::kZooKeeper)) {
    if (facts.zookeeper.at(host).responds) continue;
    findings.push_back(cmd::unchecked_finding(server_label(host, Role::kZooKeeper),
                                              "the quorum: the server runs, but does not respond",
                                              "see `kz deploy status` and `kz deploy logs`"));
  }

  deployment.frontend().progress("running kz doctor on the hosts");
  for (const Role role : kRoles) {
    HostNames hosts = hosts_on_apache(deployment.spec(), facts, role);
    // The launch is the command line and environment of Apache's process, from which the new release is derived. If it
    // is unknown, check_migration() has reported that, and `kz doctor` would check a meaningless release.
    std::erase_if(hosts, [&](const std::string& host) {
      return !targets.contains({host, role}) || facts.hosts.at(host).server(role).apache_launch.version.empty();
    });

    // The entries are created first, because for_each() runs one thread per host.
    std::map<std::string, cmd::Findings> by_host;
    for (const std::string& host : hosts) by_host[host];
    KZ_RETURN_IF_ERROR(deployment.for_each(hosts, [&](const HostSpec& host) -> Fallible<void> {
      // With a stopped ensemble, `kz doctor` skips the checks that need other servers to be running.
      const CheckReplacement request{targets.at({host.name, role}), is_ensemble_stopped(deployment.spec(), facts)};
      KZ_TRY(by_host.at(host.name), deployment.call(host.name, request));
      return {};
    }));

    for (auto& [host, found] : by_host) {
      for (cmd::Finding& finding : found) {
        // The finding's own location moves into its text, because `where` now names the server.
        if (!finding.where.empty()) finding.what = finding.where + ": " + finding.what;
        finding.where = server_label(host, role);
        findings.push_back(std::move(finding));
      }
    }
  }

  KZ_TRY(cmd::Findings blocked, sandbox_findings(deployment, plan_changes(deployment.spec(), facts, targets)));
  std::ranges::move(blocked, std::back_inserter(findings));
  return merge_findings(std::move(findings));
}

// Returns whether the canary, a test record, can judge the brokers that this run replaces. It cannot if it already
// fails with one of Apache's brokers, for example because the brokers' principal may not create topics. If it fails
// only with a broker that an earlier run has replaced, this function fails.
Fallible<bool> try_canary(Deployment& deployment, const ClusterFacts& facts, int64_t stall_timeout_ms) {
  std::vector<int32_t> apache, replaced;
  for (const std::string& host : running_hosts(deployment.spec(), facts, Role::kBroker)) {
    (facts.hosts.at(host).broker.started->apache ? apache : replaced).push_back(deployment.host(host).broker->id);
  }

  if (!apache.empty()) {
    const Fallible<void> sent = verify_brokers(deployment, {apache.front()}, stall_timeout_ms);
    if (!sent && sent.error().code == Errc::kUnreachable) return std::unexpected(sent.error());
    if (!sent) {
      deployment.frontend().print_findings(
          {{cmd::Level::kWarning, "",
            "no test record will be sent through the new brokers, because that already fails with Apache's: " +
                sent.error().what(),
            ""}});
      return false;
    }
  }

  if (!replaced.empty()) KZ_RETURN_IF_ERROR(verify_brokers(deployment, replaced, stall_timeout_ms));
  return !apache.empty() || !replaced.empty();
}

Fallible<void> back_up_ensemble(Deployment& deployment, const ClusterFacts& facts, const Plan& plan) {
  HostNames hosts;
  for (const ServerChange& change : plan.changes) {
    const HostSpec& host = deployment.host(change.server.host);
    if (change.server.role == Role::kZooKeeper && selects_apache(host, Role::kZooKeeper, facts))
      hosts.push_back(host.name);
  }
  if (hosts.empty()) return {};
  deployment.frontend().progress("copying ZooKeeper's data");
  KZ_RETURN_IF_ERROR(deployment.call_all(hosts, BackUpZooKeeper{}));
  deployment.frontend().completed(fmt::format("Copied ZooKeeper's data to {} on {}",
                                              zookeeper_backup_dir(deployment.host(hosts.front())),
                                              count_text(std::ssize(hosts), "host")));
  return {};
}

bool is_broker_change(const ServerChange& change) { return change.server.role == Role::kBroker; }

// Runs a migration's plan, or only the part up to and including its first restart.
Fallible<RunResult> replace_servers(Deployment& deployment, const ClusterFacts& facts, const Plan& plan,
                                    const MigrationOptions& migration, bool first_only) {
  RunOptions options = migration.run;
  bool canary_works = false;

  // The brokers are replaced first. If ZooKeeper is stopped, it goes first instead, because no broker can start without
  // it.
  const bool stopped = is_ensemble_stopped(deployment.spec(), facts);
  if (!stopped) options.role_order = {Role::kBroker, Role::kZooKeeper};
  // With first_only, the run ends after one restart, and the second role is left out altogether. Starts do not count,
  // so all stopped brokers of the plan are replaced too, before that restart.
  if (first_only) {
    options.restarts_max = 1;
    options.role_order.pop_back();
  }

  // ZooKeeper's data is copied right before its servers are replaced: after staging if they go first, and otherwise
  // after the brokers. The canary is tried before any broker is replaced, and then tests each new one. The canary is a
  // test record that is produced and consumed through a broker. run_plan() puts a broker back on its earlier release if
  // check_server fails, unless the error is kUnreachable. It calls after_role even for a role without changes, so
  // `--role zookeeper` gets its copy too.
  options.after_staging = [&]() -> Fallible<void> {
    if (stopped) return back_up_ensemble(deployment, facts, plan);
    // The canary runs even if the plan is empty, because a run may have been killed right after it replaced a broker.
    if (migration.selection.role == Role::kZooKeeper) return {};
    KZ_TRY(canary_works, try_canary(deployment, facts, options.stall_timeout_ms));
    return {};
  };
  options.check_server = [&](const ServerChange& change) -> Fallible<void> {
    if (change.server.role != Role::kBroker || !canary_works) return {};
    return verify_brokers(deployment, {deployment.host(change.server.host).broker->id}, options.stall_timeout_ms);
  };
  options.after_role = [&](Role role) -> Fallible<void> {
    if (stopped || first_only || role != Role::kBroker) return {};
    return back_up_ensemble(deployment, facts, plan);
  };
  return run_plan(deployment, facts, plan, options);
}

// Returns the paths in the dynamic settings of the host's broker, such as that of a key store.
std::vector<std::string> dynamic_paths(const HostSpec& host, const ClusterFacts& facts) {
  std::vector<std::string> paths;
  if (!facts.kafka) return paths;
  for (const BrokerState& broker : facts.kafka->brokers) {
    if (broker.id != host.broker->id) continue;
    for (const auto& [key, value] : broker.broker_overrides) {
      if (value.starts_with('/')) paths.push_back(value);
    }
  }
  return paths;
}

// Adds the files that the migrated servers use from Apache's directories to ServerFacts::apache_copies, and copies them
// unless this is a dry run. Returns what the operator must know about these files and about those that cannot move.
Fallible<cmd::Findings> take_over_files(Deployment& deployment, ClusterFacts& facts, bool dry_run) {
  cmd::Findings findings;
  for (const ServerName& server : ServerFilter{}.servers(deployment.spec())) {
    const HostSpec& host = deployment.host(server.host);
    const ApacheInstall* install = apache_install(host, server.role);
    if (install == nullptr || install->finished) continue;
    const std::string where = server_label(server.host, server.role);
    if (selects_apache(host, server.role, facts)) {
      findings.push_back({cmd::Level::kWarning, where, "this is still Apache's server", "run `kz deploy migrate`"});
      continue;
    }

    // Collect the absolute paths in the settings and the environment of the server's release, and its working
    // directory.
    HostFacts& found = facts.hosts.at(server.host);
    ServerFacts& own = server.role == Role::kBroker ? found.broker : found.zookeeper;
    std::set<std::string> paths = mentioned_paths(*own.current);
    paths.insert(own.current->directory);

    // Kerberos credentials are not copied, because kinit and ktadd keep writing to the original files. Nor are the
    // files that a broker's dynamic settings name.
    std::vector<std::string> credentials = kerberos_credentials(*own.current);
    for (const std::string& file : own.apache_launch.kerberos_files)
      credentials.push_back(absolute_from(install->directory, file));
    const auto normalize = [&](const std::string& path) { return absolute_from(install->directory, path); };
    std::erase_if(paths, [&](const std::string& path) {
      return std::ranges::count(credentials, normalize(path), normalize) > 0;
    });

    // The host considers only the paths that lie in Apache's directories. It copies the files among `paths`, and merely
    // checks `fixed_paths`. What it leaves in place comes back as `still_used`.
    CopyApacheFiles request{
        .role = server.role, .paths = {paths.begin(), paths.end()}, .dry_run = dry_run, .config = own.apache_config};
    if (server.role == Role::kBroker) request.fixed_paths = dynamic_paths(host, facts);
    const bool unasked =
        server.role == Role::kBroker &&
        !(facts.kafka && std::ranges::count(facts.kafka->brokers, host.broker->id, &BrokerState::id) > 0);
    if (unasked) {
      findings.push_back({cmd::Level::kProblem, where,
                          "the broker does not respond, so its dynamic settings are unknown",
                          "they may name a key store in Apache's installation: start the broker, and run this again"});
    }
    request.fixed_paths.insert(request.fixed_paths.end(), credentials.begin(), credentials.end());
    KZ_TRY(const ApachePaths used, deployment.call(server.host, request));

    for (const std::string& path : used.still_used) {
      findings.push_back({cmd::Level::kWarning, where, "the server still uses " + path,
                          "keep it, and what it links to, when you remove Apache's installation"});
    }
    for (const std::string& path : used.copied) {
      // The host's response is not trusted, so a path that was not requested is ignored.
      if (!paths.contains(path)) continue;
      own.apache_copies.push_back(path);
      findings.push_back(
          {cmd::Level::kNote, where,
           fmt::format("the server will use a copy of {} in {}", path, apache_copies_dir(host, server.role)),
           "make later changes, such as a new certificate, in the copy"});
    }
  }
  return merge_findings(std::move(findings));
}

Fallible<void> report_implementations(Deployment& deployment) {
  KZ_TRY(const ClusterFacts facts, gather_facts(deployment));
  const ClusterSpec& spec = deployment.spec();
  const auto on_kz = [&](Role role) {
    const size_t total = hosts_with(spec, role).size();
    return fmt::format("{} of {}", total - hosts_on_apache(spec, facts, role).size(), total);
  };
  deployment.frontend().print(
      fmt::format("kz runs {} brokers and {} ZooKeeper servers.", on_kz(Role::kBroker), on_kz(Role::kZooKeeper)));
  return {};
}

}  // namespace

Fallible<cmd::Findings> find_migration_obstacles(Deployment& deployment, const MigrationOptions& options) {
  KZ_RETURN_IF_ERROR(require_adoption(deployment.spec()));
  KZ_TRY(const ClusterFacts facts, facts_with_binaries(deployment));
  KZ_TRY(const Targets targets, adopted_targets(deployment.spec(), facts, options, Implementation::kKz));
  // migrate() skips this check, because it may continue a run whose last broker is still starting.
  cmd::Findings findings = check_brokers_respond(deployment.spec(), facts);
  KZ_TRY(cmd::Findings others, migration_findings(deployment, facts, targets));
  std::ranges::move(others, std::back_inserter(findings));
  KZ_TRY(cmd::Findings outdated, outdated_file_findings(deployment.spec(), facts, options.run));
  std::ranges::move(outdated, std::back_inserter(findings));
  return findings;
}

Fallible<void> migrate(Deployment& deployment, const MigrationOptions& options) {
  const ClusterSpec& spec = deployment.spec();
  Frontend& frontend = deployment.frontend();
  KZ_TRY(ClusterFacts facts, begin_migration_change(deployment, options));
  KZ_TRY(const Targets targets, adopted_targets(spec, facts, options, Implementation::kKz));
  KZ_TRY(const cmd::Findings findings, migration_findings(deployment, facts, targets));
  KZ_RETURN_IF_ERROR(reject_problems(frontend, findings));
  KZ_TRY(const cmd::Findings outdated, outdated_file_findings(spec, facts, options.run));
  KZ_RETURN_IF_ERROR(reject_problems(frontend, outdated));

  // The plan lists ZooKeeper first, but a running cluster gets its brokers replaced first. The changes are reordered so
  // that the operator sees them in that order.
  Plan plan = plan_changes(spec, facts, targets);
  if (!is_ensemble_stopped(deployment.spec(), facts)) {
    std::ranges::stable_partition(plan.changes, is_broker_change);  // the order of the run
  } else if (options.selection.servers(spec) != ServerFilter{}.servers(spec)) {
    // The run starts only the selected servers, so the rest of a stopped cluster would stay down.
    return failure("ZooKeeper is not serving, so the cluster can only be migrated as a whole",
                   "leave out --host, --except and --role, or run `kz deploy start --role zookeeper` first");
  }
  KZ_RETURN_IF_ERROR(confirm_plan(deployment, facts, plan, options.run));

  // Adopted hosts get their record of the cluster here, because `adopt` writes nothing on them.
  KZ_RETURN_IF_ERROR(claim_hosts(deployment, facts));

  // At the start of a migration, replace the stopped brokers and one running broker. Let the operator look at the
  // result before the others follow.
  const bool all_on_apache =
      hosts_on_apache(spec, facts, Role::kBroker).size() == hosts_with(spec, Role::kBroker).size();
  const bool starts_migration = all_on_apache && facts.kafka && std::ranges::any_of(plan.changes, is_broker_change);
  if (starts_migration && plan.changes.size() > 1) {
    KZ_RETURN_IF_ERROR(replace_servers(deployment, facts, plan, options, true));
    const Fallible<void> go_on = frontend.confirm("The first broker runs kz. Replace the other servers now?", "");
    // kCancelled means Ctrl-C. If the operator declines or cannot be asked, the migration pauses without an error.
    if (!go_on && go_on.error().code == Errc::kCancelled) return go_on;
    if (!go_on) {
      frontend.print("`kz deploy migrate` continues, and `kz deploy rollback` brings Apache's broker back.");
      return {};
    }

    KZ_TRY(facts, facts_with_binaries(deployment));
    plan = plan_changes(spec, facts, targets);
    KZ_RETURN_IF_ERROR(reject_problems(frontend, plan.findings));
  }

  KZ_RETURN_IF_ERROR(replace_servers(deployment, facts, plan, options, false));
  KZ_RETURN_IF_ERROR(record_apply(deployment, facts));
  return report_implementations(deployment);
}

Fallible<void> finish_migration(Deployment& deployment, const MigrationOptions& options, SettingCheck is_valid,
                                const SaveSpec& save) {
  const ClusterSpec& spec = deployment.spec();
  Frontend& frontend = deployment.frontend();
  // This needs no claim_hosts(), because migrate() calls that before it replaces the first broker.
  KZ_TRY(ClusterFacts facts, begin_migration_change(deployment, options));
  if (const HostNames left = hosts_on_apache(spec, facts, Role::kBroker); !left.empty()) {
    return failure(fmt::format("{} still runs Apache's broker", left.front()), "run `kz deploy migrate` first");
  }
  KZ_TRY(const cmd::Findings outdated, outdated_file_findings(spec, facts, options.run));
  KZ_RETURN_IF_ERROR(reject_problems(frontend, outdated));

  // A dry run finds the files that must be copied out of Apache's directories. The new releases use those copies.
  // kKzOnly gives them kz's highest protocol version. A ZooKeeper server that is still Apache's is left as it is.
  KZ_RETURN_IF_ERROR(wanted_releases(spec, facts, Implementation::kKzOnly));  // Apache's files are still readable
  KZ_TRY(const cmd::Findings files, take_over_files(deployment, facts, true));
  KZ_RETURN_IF_ERROR(reject_problems(frontend, files));
  KZ_TRY(FinishedMigration next, finished_migration(spec, facts, is_valid));
  const bool changes_spec = spec_fingerprint(next.spec) != spec_fingerprint(spec);
  if (changes_spec) KZ_RETURN_IF_ERROR(save(next.spec, true));
  KZ_TRY(Targets targets, wanted_releases(next.spec, next.facts, Implementation::kKzOnly));
  std::erase_if(targets, [&](const auto& entry) {
    return selects_apache(deployment.host(entry.first.host), entry.first.role, facts);
  });
  const Plan plan = plan_changes(spec, facts, targets);

  const std::string highest = release_name(release_number(highest_protocol_version()));
  if (changes_spec || !plan.changes.empty()) {
    frontend.print(plan_text(plan));
    KZ_RETURN_IF_ERROR(reject_problems(frontend, plan.findings));
    // The plan also has any edit of the file, and this verb has no --accept-insecure.
    cmd::Findings insecure = security_loss_findings(spec, facts, plan, cmd::Level::kProblem);
    for (cmd::Finding& finding : insecure) finding.remedy = "restore the setting, or run `kz deploy apply` first";
    KZ_RETURN_IF_ERROR(reject_problems(frontend, insecure));
    KZ_RETURN_IF_ERROR(check_outages(deployment, facts, plan, options.run));
    KZ_RETURN_IF_ERROR(frontend.confirm(
        fmt::format("Finish with protocol version {}? Apache's servers cannot come back afterwards.", highest),
        spec.name));
    KZ_RETURN_IF_ERROR(record_revision(deployment, spec, facts));
  }

  // The files are really copied only now, after the confirmation and before the restarts that need them.
  KZ_RETURN_IF_ERROR(take_over_files(deployment, next.facts, false));
  KZ_RETURN_IF_ERROR(run_plan(deployment, facts, plan, options.run));

  // The new file comes last, so that an interrupted run starts again from Apache's files. The hosts learn of it only
  // once it is saved, or that run would find its file outdated.
  if (changes_spec) {
    KZ_RETURN_IF_ERROR(save(next.spec, false));
    KZ_RETURN_IF_ERROR(record_revision(deployment, next.spec, facts));
  }

  frontend.print(fmt::format("The brokers speak protocol version {}, the highest that kz supports.", highest));
  if (changes_spec && std::ranges::count(files, cmd::Level::kWarning, &cmd::Finding::level) == 0)
    frontend.print("You can now remove Apache's installation and Java. Keep the servers' users and data directories.");
  return {};
}

Fallible<void> return_to_apache(Deployment& deployment, const MigrationOptions& options) {
  KZ_TRY(const ClusterFacts facts, begin_migration_change(deployment, options));
  KZ_TRY(const Targets targets, adopted_targets(deployment.spec(), facts, options, Implementation::kApache));
  RunOptions run = options.run;
  run.history = History::kUndo;
  Plan plan = plan_changes(deployment.spec(), facts, targets);
  std::vector<const HostSpec*> brokers = hosts_with(deployment.spec(), Role::kBroker);
  std::erase_if(brokers, [&](const HostSpec* host) { return !targets.contains({host->name, Role::kBroker}); });
  plan_undone_overrides(brokers, facts, plan);
  KZ_RETURN_IF_ERROR(confirm_and_run_plan(deployment, facts, plan, run));
  return report_implementations(deployment);
}

}  // namespace kz::deploy
