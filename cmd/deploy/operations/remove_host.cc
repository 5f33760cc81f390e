#include "cmd/deploy/operations/remove_host.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "cmd/deploy/model/cluster_requests.h"
#include "cmd/deploy/operations/certificates.h"
#include "cmd/deploy/operations/ensemble.h"
#include "cmd/deploy/operations/lifecycle.h"
#include "cmd/deploy/operations/records.h"
#include "cmd/deploy/operations/survey.h"
#include "cmd/deploy/operations/zookeeper_roll.h"
#include "cmd/deploy/planning/change_checks.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/overrides.h"
#include "cmd/deploy/planning/preflight.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"
#include "core/text/join.h"

namespace kz::deploy {
namespace {

// Longer than ZooKeeper's default session timeout of a broker, after which a dead broker's registration is gone.
constexpr int64_t kRegistrationExpiryMs = 30'000;

std::string megabytes_text(int64_t bytes) { return fmt::format("{:.1f} MB", static_cast<double>(bytes) / 1e6); }

// A broker without data can simply be uninstalled, but ZooKeeper would have to start for its vote.
std::vector<std::string> unusable_dirs(const HostSpec& host, Role role, const HostFacts& found) {
  std::vector<std::string> dirs;
  if (role == Role::kZooKeeper && host.zookeeper) dirs = missing_data_dirs(host, role, found);
  for (const DataDirFacts& dir : found.server(role).dirs) {
    if (!dir.writable && found.server(role).current) dirs.push_back(dir.path);
  }
  return dirs;
}

class HostRemoval {
 public:
  HostRemoval(Deployment& deployment, const RemoveOptions& options)
      : deployment_(deployment),
        frontend_(deployment.frontend()),
        options_(options),
        host_(deployment.host(options.host)),
        reachable_(!deployment.unreachable().contains(options.host)),
        remaining_(deployment.spec()) {
    for (HostSpec& host : remaining_.hosts) {
      if (host.name == host_.name && removes(Role::kBroker)) host.broker.reset();
      if (host.name == host_.name && removes(Role::kZooKeeper)) host.zookeeper.reset();
    }
    std::erase_if(remaining_.hosts, [](const HostSpec& host) { return !host.broker && !host.zookeeper; });
  }

  Fallible<void> run() {
    if (reachable_ && removes_host()) KZ_RETURN_IF_ERROR(check_keeps_authority(deployment_, host_.name));
    KZ_RETURN_IF_ERROR(check_remaining_cluster());
    KZ_TRY(facts_, lock_and_gather_facts(deployment_, options_.lock_owner, options_.run.stall_timeout_ms));
    KZ_RETURN_IF_ERROR(reject_problems(frontend_, leaving_host_findings(deployment_.spec(), facts_, options_)));
    never_joined_ = has_never_joined();
    if (!options_.applies_file && !never_joined_) KZ_RETURN_IF_ERROR(require_no_other_changes());
    KZ_RETURN_IF_ERROR(confirm());

    if (removes(Role::kBroker)) KZ_RETURN_IF_ERROR(remove_broker());
    if (removes(Role::kZooKeeper) && !never_joined_) KZ_RETURN_IF_ERROR(remove_zookeeper());

    KZ_RETURN_IF_ERROR(check_interrupt(frontend_));
    KZ_RETURN_IF_ERROR(uninstall());
    KZ_RETURN_IF_ERROR(record_removal(deployment_, remaining_, removed_entry(), facts_));
    return forget_host();
  }

 private:
  bool removes(Role role) const { return host_.has(role) && options_.role.value_or(role) == role; }
  bool removes_host() const { return host_named(remaining_, host_.name) == nullptr; }
  std::string name(Role role) const { return server_text(deployment_.spec(), {host_.name, role}); }
  bool is_installed(Role role) const {
    const ServerFacts* server = server_facts(facts_, {host_.name, role});
    return server != nullptr && (server->running() || server->current);
  }

  Fallible<void> stop(Role role) const {
    return stop_hosts(deployment_, {host_.name}, role, options_.run.accepted(role), options_.run);
  }

  Fallible<void> check_remaining_cluster() const {
    if (!removes(Role::kBroker) && !removes(Role::kZooKeeper)) {
      return failure(fmt::format("{} has no server with the role {}", host_.name, role_name(*options_.role)));
    }
    for (const Role role : kRoles) {
      if (!removes(role) || !hosts_with(remaining_, role).empty()) continue;
      return failure(name(role) + " is the only server with its role", "`kz deploy destroy` removes the whole cluster");
    }
    KZ_RETURN_IF_ERROR(require_other_hosts(deployment_, host_.name));
    // The ZooKeeper server of an unreachable host can be removed only together with the whole host.
    if (!reachable_ && !removes_host() && removes(Role::kZooKeeper)) return deployment_.require_all_hosts();
    if (reject_only_problems(frontend_, check_spec(remaining_))) return {};
    return failure(fmt::format("the cluster cannot do without {}", host_.name));
  }

  // Whether the host has no server, and the cluster knows none of its ids. Its removal then changes no other server, so
  // it can precede that of another host whose installation has failed too.
  bool has_never_joined() const {
    if (!reachable_ || is_installed(Role::kBroker) || is_installed(Role::kZooKeeper)) return false;
    if (facts_.hosts.at(host_.name).had_data || (host_.zookeeper && is_still_member())) return false;
    return !host_.broker || (facts_.kafka && registered_broker(facts_, host_.broker->id) == nullptr &&
                             std::ranges::count(facts_.kafka->down_brokers, host_.broker->id) == 0);
  }

  // The keys that name the leaving ZooKeeper server do not count, because an interrupted removal has changed some.
  Fallible<void> require_no_other_changes() const {
    // A broker that was removed while its host was down is only uninstalled now. `apply` could not start it.
    const auto is_this_broker = [this](const RemovedHost& removed) { return removed.broker_id == host_.broker->id; };
    if (!removes(Role::kZooKeeper) && std::ranges::any_of(removed_hosts(facts_), is_this_broker)) return {};

    ClusterFacts facts = facts_;
    if (reachable_) facts.hosts.at(host_.name).returned = false;
    Findings findings;
    check_membership(deployment_.spec(), facts, findings);
    KZ_RETURN_IF_ERROR(reject_only_problems(frontend_, findings));

    const auto is_part_of_removal = [this](const Difference& difference) {
      return removes(Role::kZooKeeper) &&
             (difference.key == "zookeeper.connect" || difference.key == fmt::format("server.{}", host_.zookeeper->id));
    };
    for (const auto& [server, target] : wanted_releases(deployment_.spec(), facts_)) {
      if (server.host == host_.name && removes(server.role)) continue;
      const std::optional<Release>& current = server_facts(facts_, server)->current;
      std::vector<Difference> pending = current ? release_differences(*current, target) : std::vector<Difference>();
      std::erase_if(pending, is_part_of_removal);
      // An earlier removal has left a stopped broker as it was, and that broker may be broken.
      if (!server_facts(facts_, server)->running())
        std::erase_if(pending, [](const Difference& each) { return each.key == "zookeeper.connect"; });
      if (current && pending.empty()) continue;

      std::string remedy = "undo it in the file, or run `kz deploy apply` first";
      if (!reachable_ && host_.broker) {
        remedy += fmt::format("; if that waits for the replicas of {}, move them with `kz decommission {}`", host_.name,
                              host_.broker->id);
      }
      return failure(fmt::format("`remove` only removes, but the file also has a change for {}: {}",
                                 server_text(deployment_.spec(), server),
                                 current ? join(pending, ", ", [](const Difference& each) { return each.key; })
                                         : "its installation"),
                     remedy);
    }
    return {};
  }

  // Whether another server still counts on the one that is being removed.
  bool is_still_member() const {
    return std::ranges::any_of(hosts_with(remaining_, Role::kZooKeeper), [this](const HostSpec* other) {
      return server_membership(facts_, other->name).servers.contains(host_.zookeeper->id);
    });
  }

  // The changes that the other servers need without this host's ZooKeeper server.
  Fallible<Plan> plan_without_zookeeper() {
    if (options_.applies_file) KZ_RETURN_IF_ERROR(select_binaries(deployment_, facts_));
    // The planner must see the cluster as it will be, or it reports the server as missing from the file.
    ClusterFacts future = facts_;
    future.zookeeper.erase(host_.name);

    if (removes_host()) {
      future.hosts.erase(host_.name);
      for (auto& entry : future.hosts) std::erase(entry.second.members, host_.name);
    } else {
      future.hosts.at(host_.name).zookeeper = {};
    }
    if (future.kafka && removes(Role::kBroker)) {
      const int32_t id = host_.broker->id;
      std::erase_if(future.kafka->brokers, [id](const BrokerState& broker) { return broker.id == id; });
      std::erase(future.kafka->down_brokers, id);
    }

    // A server that is stopped may be broken, and gets the change from the next `apply`.
    Targets targets = wanted_releases(remaining_, future);
    std::erase_if(targets, [&](const auto& entry) { return !server_facts(future, entry.first)->running(); });
    Plan plan = plan_changes(remaining_, future, targets, options_.run.overwrite_edits);

    // The leaving server is started only if its vote prevents an outage that the operator has not accepted.
    const bool can_start = is_installed(Role::kZooKeeper) && !facts_.hosts.at(host_.name).zookeeper.running() &&
                           unusable_dirs(host_, Role::kZooKeeper, facts_.hosts.at(host_.name)).empty();
    if (can_start && options_.run.accepted(Role::kZooKeeper) == Outage::kNone &&
        !zookeeper_outage(deployment_.spec(), facts_, plan).empty()) {
      plan.changes.insert(plan.changes.begin(), {.server = {host_.name, Role::kZooKeeper}, .kind = ChangeKind::kStart});
    }
    return plan;
  }

  // The removal starts none of the other servers, so a serving ensemble must not need the votes of stopped ones.
  void check_stopped_voters(Findings& out) const {
    HostNames stopped;
    size_t voter_count = 0;
    for (const HostSpec* host : hosts_with(remaining_, Role::kZooKeeper)) {
      if (host->zookeeper->observer) continue;
      ++voter_count;
      if (!facts_.hosts.at(host->name).zookeeper.running()) stopped.push_back(host->name);
    }
    if (stopped.empty()) return;

    if (zookeeper_leader(facts_.zookeeper) && 2 * stopped.size() >= voter_count) {
      out.push_back(Finding::problem("no_quorum_without_host", "ZooKeeper",
                                     {{"host", host_.name}, {"stopped", join(stopped, ",")}}));
    } else {
      out.push_back(Finding::warning("stopped_voter_outdated", servers_text(remaining_, stopped, Role::kZooKeeper)));
    }
  }

  // Prints what the removal will do, fails if it is not safe, and asks the operator. No server has been changed yet.
  Fallible<void> confirm() {
    if (!reachable_) {
      frontend_.print_findings({Finding::warning("removed_host_unreachable", "",
                                                 {{"error", deployment_.unreachable().at(host_.name).what()}})});
    }

    if (removes(Role::kBroker)) {
      if (!facts_.kafka)
        return failure("no broker responds, so no replica can be moved", "`kz deploy start` starts them");
      // A broker that has just died is still registered, and the plan would wait for its replica sizes.
      if (!reachable_) {
        KZ_RETURN_IF_ERROR(await_unregistered());
        KZ_TRY(facts_, gather_facts(deployment_));
      }
      // This request only plans the moves, for the preview.
      KZ_TRY(const DrainStatus drain, deployment_.call_kafka(drain_target()));
      frontend_.print(fmt::format("{}: move {} ({}) to the other brokers, then remove it", name(Role::kBroker),
                                  count_text(drain.partitions_total, "replica"), megabytes_text(drain.bytes_total)));
    }

    if (removes(Role::kZooKeeper) && !never_joined_) {
      KZ_TRY(Plan plan, plan_without_zookeeper());
      check_zookeeper_addresses(deployment_.spec(), facts_, {}, host_.name, plan.findings);
      check_stopped_voters(plan.findings);
      frontend_.print(name(Role::kZooKeeper) + ": remove it from the ensemble");
      if (!plan.changes.empty()) frontend_.print(plan_text(plan));
      KZ_RETURN_IF_ERROR(reject_problems(frontend_, plan.findings));
      KZ_RETURN_IF_ERROR(check_outages(deployment_, facts_, plan, options_.run));
    }

    if (options_.run.confirmed) return {};
    return frontend_.confirm(fmt::format("Remove {}?", removes_host() ? host_.name : name(*options_.role)), "");
  }

  PlanDrain drain_target() const { return {host_.broker->id, options_.disk_percent_max}; }

  Fallible<KafkaState> query_kafka() {
    const WaitOptions wait{.stall_timeout_ms = options_.run.stall_timeout_ms};
    return retry_while_unavailable(frontend_, wait,
                                   [this] { return deployment_.call_kafka(QueryKafka{.overrides = false}); });
  }

  Fallible<void> await_unregistered() {
    const WaitOptions wait{.stall_timeout_ms = kRegistrationExpiryMs,
                           .remedy = fmt::format("shut {} down, or repair it and its ssh connection", host_.name)};
    return wait_until(frontend_, wait, [this]() -> Fallible<Poll> {
      KZ_TRY(const KafkaState kafka, deployment_.call_kafka(QueryKafka{.overrides = false}));
      return Poll{std::ranges::count(kafka.brokers, host_.broker->id, &BrokerState::id) == 0, 0,
                  name(Role::kBroker) + " is still registered"};
    });
  }

  // Moves the broker's replicas to the other brokers. The polling loop has no timeout, because the agent detects a
  // stall.
  Fallible<void> drain() {
    const std::string runner = deployment_.kafka_hosts().front();
    const int64_t started_ms = frontend_.monotonic_ms();
    const WaitOptions wait{.stall_timeout_ms = options_.run.stall_timeout_ms};
    const BeginDrain begin{drain_target(), options_.throttle, options_.run.stall_timeout_ms};
    KZ_RETURN_IF_ERROR(retry_while_unavailable(frontend_, wait, [&] { return deployment_.call(runner, begin); }));
    if (options_.throttle.value_or(0) > 0) {
      frontend_.print("The rate rises above --throttle if producers write too fast for the moves to catch up.");
    }

    DrainStatus status;
    while (true) {
      KZ_TRY(status, deployment_.call(runner, AwaitDrain{.cancel = frontend_.interrupted()}));
      if (!status.running) break;
      frontend_.progress(fmt::format("{}: moved {} of {} replicas, {} of {}", name(Role::kBroker),
                                     status.partitions_done, status.partitions_total, megabytes_text(status.bytes_done),
                                     megabytes_text(status.bytes_total)));
    }

    if (status.partitions_total == 0) return {};
    frontend_.completed(fmt::format("Moved {} off {} in {}", count_text(status.partitions_total, "replica"),
                                    name(Role::kBroker), seconds_text(frontend_.monotonic_ms() - started_ms)));
    return {};
  }

  Fallible<void> remove_broker() {
    KZ_RETURN_IF_ERROR(drain());
    KZ_RETURN_IF_ERROR(check_interrupt(frontend_));

    if (is_installed(Role::kBroker)) KZ_RETURN_IF_ERROR(stop(Role::kBroker));
    // The broker of an unreachable host is still installed, and would register again when the host returns.
    if (!reachable_) KZ_RETURN_IF_ERROR(deployment_.call_kafka(RetireBroker{host_.broker->id}));

    // A topic may have been created on the broker between the drain and the stop.
    KZ_RETURN_IF_ERROR(await_unregistered());
    KZ_TRY(const KafkaState kafka, query_kafka());
    return std::ranges::count(kafka.down_brokers, host_.broker->id) > 0 ? drain() : Fallible<void>{};
  }

  // Stops the leaving server if it leads and the others can elect a leader without it. A server with the new membership
  // cannot follow a leader that is not in it.
  Fallible<void> move_leadership_away() {
    if (zookeeper_leader(facts_.zookeeper) != host_.name || !is_still_member()) return {};
    const HostNames others = running_hosts(remaining_, facts_, Role::kZooKeeper);
    const ZooKeeperIds ids = running_zookeeper_ids(remaining_, facts_);
    if (!server_membership(facts_, host_.name).is_quorum(ids)) return {};

    KZ_RETURN_IF_ERROR(stop(Role::kZooKeeper));
    const WaitOptions wait{.stall_timeout_ms = options_.run.stall_timeout_ms, .interruptible = false};
    KZ_RETURN_IF_ERROR(wait_until(frontend_, wait, [&]() -> Fallible<Poll> {
      KZ_TRY(const ZooKeeperStates states, deployment_.call_all(others, QueryZooKeeper{}));
      return Poll{zookeeper_leader(states).has_value(), 0, "ZooKeeper has no leader"};
    }));
    KZ_TRY(facts_, gather_facts(deployment_));
    return {};
  }

  Fallible<void> remove_zookeeper() {
    KZ_RETURN_IF_ERROR(check_interrupt(frontend_));
    KZ_TRY(facts_, gather_facts(deployment_));
    KZ_RETURN_IF_ERROR(move_leadership_away());
    KZ_TRY(const Plan plan, plan_without_zookeeper());
    RunOptions run_options = options_.run;
    run_options.after_role = [this](Role role) -> Fallible<void> {
      if (role != Role::kZooKeeper || !is_installed(role)) return {};
      return stop(role);
    };
    Fallible<void> done = run_plan(deployment_, facts_, plan, run_options);
    if (!done && !plan.changes.empty() && plan.changes.front().kind == ChangeKind::kStart) {
      append_separated(done.error().remedy, "\n",
                       fmt::format("if {} cannot start, add --accept-outage", name(Role::kZooKeeper)));
    }
    return done;
  }

  Fallible<void> uninstall() {
    if (!reachable_) return {};
    for (const Role role : {Role::kBroker, Role::kZooKeeper}) {
      if (!removes(role)) continue;
      KZ_RETURN_IF_ERROR(deployment_.call(host_.name, Uninstall{.role = role, .leaves_cluster = removes_host()}));
      frontend_.completed(
          fmt::format("Uninstalled {}; its data stays in {}", name(role), fmt::join(data_dirs(host_, role), ", ")));
    }
    return {};
  }

  RemovedHost removed_entry() const {
    RemovedHost entry{.name = host_.name, .removed_ms = frontend_.unix_ms()};
    if (reachable_) return entry;
    entry.address = host_.address;
    if (removes(Role::kBroker)) {
      entry.broker_id = host_.broker->id;
      entry.ports.push_back(host_.broker->port);
    }
    if (removes(Role::kZooKeeper)) {
      entry.zookeeper_id = host_.zookeeper->id;
      entry.ports.push_back(host_.zookeeper->election_port);
    }
    return entry;
  }

  Fallible<void> forget_host() {
    if (!removes_host()) return {};
    HostNames others = deployment_.reachable();
    std::erase(others, host_.name);
    return edit_members(deployment_, facts_, others, [this](HostNames& members) { std::erase(members, host_.name); });
  }

  Deployment& deployment_;
  Frontend& frontend_;
  const RemoveOptions& options_;
  const HostSpec& host_;
  const bool reachable_;
  ClusterSpec remaining_;
  ClusterFacts facts_;
  bool never_joined_ = false;
};

}  // namespace

Fallible<void> require_other_hosts(const Deployment& deployment, const std::string& leaving) {
  for (const auto& [host, reason] : deployment.unreachable()) {
    if (host == leaving) continue;
    Failure down = reason;
    down.code = Errc::kUnreachable;
    if (deployment.unreachable().size() > 1) {
      append_separated(down.remedy, "\n",
                       "only the host that leaves may be down. If the new host of an unfinished `replace` is lost, set "
                       "`ssh` in its table to another machine, and run that `replace` again");
    }
    return std::unexpected(down);
  }
  return {};
}

Findings leaving_host_findings(const ClusterSpec& spec, const ClusterFacts& facts, const RemoveOptions& options) {
  const HostSpec& host = *host_named(spec, options.host);
  Findings findings;
  for (const ServerName& server : ServerFilter{.hosts = {host.name}, .role = options.role}.servers(spec)) {
    if (!options.run.overwrite_edits) check_unit_is_unedited(server, facts, findings);
  }

  if (facts.hosts.contains(host.name)) {
    check_installed_ids(host, facts.hosts.at(host.name), findings);
  } else if (host.broker && facts.kafka && std::ranges::count(facts.kafka->down_brokers, host.broker->id) == 0) {
    // The id of a dead host shows only in the replicas that its broker has left.
    for (const int32_t id : facts.kafka->down_brokers) {
      const auto has_id = [id](const HostSpec* other) { return other->broker->id == id; };
      if (std::ranges::any_of(hosts_with(spec, Role::kBroker), has_id)) continue;
      findings.push_back(Finding::problem("down_broker_unidentified", fmt::format("broker {}", id),
                                          {{"host", host.name}, {"broker", id}}));
    }
  }
  return findings;
}

Fallible<void> lock_for_removal(Deployment& deployment, const std::string& leaving, const std::string& lock_owner) {
  KZ_RETURN_IF_ERROR(deployment.lock(lock_owner));
  if (deployment.unreachable().contains(leaving)) return {};
  KZ_TRY(const ClusterFacts facts, gather_facts(deployment));
  const HostFacts& found = facts.hosts.at(leaving);
  if (found.broker.running() || found.zookeeper.running()) return {};

  for (const Role role : kRoles) {
    for (const std::string& dir : unusable_dirs(deployment.host(leaving), role, found))
      deployment.leave_out(leaving, {.message = fmt::format("{}: {} is unusable", leaving, dir)});
  }
  return {};
}

Fallible<void> remove_host(Deployment& deployment, const RemoveOptions& options) {
  KZ_RETURN_IF_ERROR(options.role ? deployment.lock(options.lock_owner)
                                  : lock_for_removal(deployment, options.host, options.lock_owner));
  return HostRemoval(deployment, options).run();
}

}  // namespace kz::deploy
