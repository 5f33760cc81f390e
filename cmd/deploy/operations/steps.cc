#include "cmd/deploy/operations/steps.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <string_view>
#include <utility>

#include "cmd/checks/known_errors.h"
#include "cmd/deploy/model/cluster_requests.h"
#include "cmd/deploy/operations/broker_roll.h"
#include "cmd/deploy/operations/ensemble.h"
#include "cmd/deploy/operations/survey.h"
#include "cmd/deploy/planning/preflight.h"
#include "core/base/result.h"
#include "core/text/escape.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

constexpr int32_t kStepPollMs = 250;
constexpr int32_t kFailureLogLines = 20;
// Added to the wait for a step that selects a release. The host must detect a stalled startup before this run gives up,
// so that the run can report that the earlier release is back.
constexpr int64_t kPutBackAllowanceMs = 10'000;
// Longer than an election, and than the default session of a broker that hangs.
constexpr int64_t kStopPatienceMs = 30'000;

Fallible<ClusterFacts> fresh_facts(const Deployment& deployment, const HostNames& hosts) {
  KZ_TRY(auto found, deployment.call_all(hosts, GatherFacts{.resolve_names = false}));
  return ClusterFacts{.hosts = std::move(found)};
}

Fallible<Poll> check_zookeeper_stop(const Deployment& deployment, const HostNames& hosts) {
  const HostNames members = deployment.reachable(Role::kZooKeeper);
  KZ_TRY(const ZooKeeperStates states, deployment.call_all(members, QueryZooKeeper{}));
  if (are_known_idle(states, hosts)) return Poll{.done = true};

  // Only the servers that are seen serving count. A follower stands in for a leader that does not respond.
  std::optional<std::string> leader = zookeeper_leader(states);
  ZooKeeperIds others;
  for (const auto& [host, state] : states) {
    if (state.mode.empty()) continue;
    if (!leader) leader = host;
    if (std::ranges::count(hosts, host) == 0) others.insert(deployment.host(host).zookeeper->id);
  }
  const std::string names = servers_text(deployment.spec(), hosts, Role::kZooKeeper);
  if (!leader) return Poll{false, 0, "cannot check whether ZooKeeper needs " + names + ": no server is seen serving"};

  KZ_TRY(const ClusterFacts facts, fresh_facts(deployment, {*leader}));
  return Poll{server_membership(facts, *leader).is_quorum(others), 0,
              "ZooKeeper would lose its quorum without " + names};
}

Fallible<Poll> check_broker_stop(const Deployment& deployment, const std::string& host, Outage accepted) {
  const std::string name = server_text(deployment.spec(), {host, Role::kBroker});
  const CheckBrokerStop request{.broker = deployment.host(host).broker->id};
  KZ_TRY(const StopVerdict verdict,
         with_context(deployment.call_kafka(request), "cannot check whether " + name + " can stop"));
  if (verdict.outage_count > 0 && accepted == Outage::kNone) {
    return failure(fmt::format("stopping {} would interrupt {}:{}", name, count_text(verdict.outage_count, "partition"),
                               partition_lines(verdict.outages, verdict.outage_count)),
                   "raise their replication factor with `kz rebalance`, or add --accept-outage");
  }
  if (verdict.blocking.empty()) return Poll{.done = true};

  // A wait goes on while `remaining` falls. The weight makes one blocking partition less count as progress, however
  // much the producers have added to the others.
  constexpr int64_t kPartitionWeight = int64_t{1} << 42;
  return Poll{false, verdict.blocking_count * kPartitionWeight + verdict.blocking_bytes_behind,
              fmt::format("{} cannot stop because of {}: {}", name, count_text(verdict.blocking_count, "partition"),
                          join(verdict.blocking, ", "))};
}

Fallible<void> check_steps(const Deployment& deployment, const std::map<std::string, BeginStep>& steps, Outage accepted,
                           int64_t patience_ms) {
  if (steps.empty() || accepted == Outage::kAny) return {};
  const Role role = steps.begin()->second.role;
  HostNames stopping;
  bool starts = false;
  for (const auto& [host, step] : steps) {
    starts |= step.action == StepAction::kStart;
    if (step.action == StepAction::kStop || step.action == StepAction::kRestart) stopping.push_back(host);
  }

  if (starts && role == Role::kZooKeeper) {
    KZ_TRY(const ClusterFacts facts, fresh_facts(deployment, deployment.reachable(role)));
    KZ_RETURN_IF_ERROR(reject_only_problems(deployment.frontend(), check_empty_quorum(deployment.spec(), facts)));
  }

  KZ_TRY(const ClusterFacts facts, fresh_facts(deployment, stopping));
  return require_safe_stop(deployment, running_hosts(deployment.spec(), facts, role), role, accepted, patience_ms);
}

Fallible<void> run_one_step(const Deployment& deployment, const ServerName& server, BeginStep step,
                            int64_t stall_timeout_ms) {
  step.stall_timeout_ms = stall_timeout_ms;
  const int64_t allowance_ms = step.release_id.empty() ? 0 : kPutBackAllowanceMs;
  KZ_RETURN_IF_ERROR(deployment.call(server.host, step));
  KZ_TRY(const StepStatus status, await_step(deployment, server, stall_timeout_ms + allowance_ms));
  if (status.error.empty()) return {};
  const std::string name = server_text(deployment.spec(), server);
  Failure cause = with_server_output({.message = name + ": " + status.error}, name, status.log_tail);
  if (status.put_back) cause.append(fmt::format("\n{} was put back as it was", name));
  return std::unexpected(std::move(cause));
}

}  // namespace

Fallible<StepStatus> await_step(const Deployment& deployment, const ServerName& server, int64_t stall_timeout_ms) {
  const std::string name = server_text(deployment.spec(), server);
  const WaitOptions options{
      .stall_timeout_ms = stall_timeout_ms,
      .interruptible = false,
      .poll_blocks = true,
      .remedy = fmt::format("the step continues on the host, and `kz deploy logs --host {0}` shows why it waits; if "
                            "the server hangs, run `kz deploy stop --host {0} --role {1} --kill`",
                            server.host, role_name(server.role))};

  // Every change of the step's progress text counts as progress, by making `remaining` fall.
  StepStatus status;
  int64_t changes = 0;
  KZ_RETURN_IF_ERROR(wait_until(deployment.frontend(), options, [&]() -> Fallible<Poll> {
    const std::string before = status.progress;
    const AwaitStep request{server.role, kStepPollMs};
    KZ_TRY(status, deployment.call(server.host, request));
    if (status.progress != before) ++changes;
    return Poll{!status.running, -changes, status.progress.empty() ? name : name + ": " + status.progress};
  }));
  return status;
}

Fallible<Poll> check_stop(const Deployment& deployment, const HostNames& hosts, Role role, Outage accepted) {
  if (hosts.empty() || accepted == Outage::kAny) return Poll{.done = true};
  if (role == Role::kZooKeeper) {
    return accepted == Outage::kNone ? check_zookeeper_stop(deployment, hosts) : Poll{.done = true};
  }
  for (const std::string& host : hosts) {
    Fallible<Poll> state = check_broker_stop(deployment, host, accepted);
    if (!state || !state->done) return state;
  }
  return Poll{.done = true};
}

Fallible<void> require_safe_stop(const Deployment& deployment, const HostNames& hosts, Role role, Outage accepted,
                                 int64_t patience_ms) {
  Frontend& frontend = deployment.frontend();
  const int64_t end_ms = frontend.monotonic_ms() + patience_ms;
  while (true) {
    Fallible<Poll> state = check_stop(deployment, hosts, role, accepted);
    if (!state && state.error().code == Errc::kUnavailable)
      state = Poll{accepted != Outage::kNone, 0, state.error().what()};
    KZ_RETURN_IF_ERROR(state);
    if (state->done) return {};
    if (frontend.monotonic_ms() >= end_ms) {
      return failure(state->summary,
                     fmt::format("repair the other servers; to stop it anyway, run `kz deploy stop --host {} --role {} "
                                 "--accept-outage`, with --kill if it hangs",
                                 join(hosts, ","), role_name(role)));
    }
    frontend.progress(state->summary);
    frontend.sleep(kStepPollMs);
  }
}

Fallible<void> run_steps(const Deployment& deployment, const std::map<std::string, BeginStep>& steps_by_host,
                         Outage accepted, int64_t stall_timeout_ms) {
  KZ_RETURN_IF_ERROR(check_steps(deployment, steps_by_host, accepted, std::min(stall_timeout_ms, kStopPatienceMs)));

  HostNames hosts;
  for (const auto& entry : steps_by_host) hosts.push_back(entry.first);
  Fallible<void> all = deployment.for_each(hosts, [&](const HostSpec& host) {
    const BeginStep& step = steps_by_host.at(host.name);
    return run_one_step(deployment, {host.name, step.role}, step, stall_timeout_ms);
  });
  if (!all && all.error().code == Errc::kUnreachable) {
    all.error().remedy = "a step that has begun finishes on its host; run the same command again to continue";
  }
  return all;
}

Failure with_server_output(Failure cause, const std::string& server, const std::string& output) {
  const std::string_view lines = trim(output);
  if (lines.empty()) return cause;
  cause.append(fmt::format("\nthe last output of {}:", server));
  for (const auto line : std::views::split(lines, '\n')) {
    cause.append("\n  | " + escape_controls(std::string_view(line.begin(), line.end())));
  }
  for (const Finding& finding : cmd::known_errors_in(lines, "")) {
    if (finding.level != Level::kProblem) continue;
    append_separated(cause.remedy, "\n", finding.message() + ": " + finding.remedy());
  }
  return cause;
}

Failure with_current_output(const Deployment& deployment, const ServerName& server, Failure cause) {
  const auto log = deployment.call(server.host, ReadLog{.role = server.role, .line_count = kFailureLogLines});
  return with_server_output(std::move(cause), server_text(deployment.spec(), server), log ? log->text : "");
}

std::string servers_text(const ClusterSpec& spec, const HostNames& hosts, Role role) {
  return join(hosts, ", ", [&](const std::string& host) { return server_text(spec, {host, role}); });
}

}  // namespace kz::deploy
