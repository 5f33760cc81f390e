#include "cmd/deploy/operations/roll.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "cmd/deploy/operations/steps.h"
#include "cmd/deploy/operations/survey.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"
#include "core/text/join.h"

namespace kz::deploy {
namespace {

constexpr int64_t kExitCheckIntervalMs = 1000;
constexpr int64_t kPauseSliceMs = 100;

}  // namespace

Roll::Roll(Deployment& target, ClusterFacts& observed, const RunOptions& settings, Role servers, const Plan& plan,
           bool& has_restarted)
    : deployment(target), facts(observed), options(settings), role(servers), has_restarted_(has_restarted) {
  for (const ServerChange& each : plan.changes) {
    if (each.server.role != role) continue;
    pending_[each.server.host] = &each;
    const std::optional<Release>& current = server_facts(facts, each.server)->current;
    earlier_release_[each.server.host] = current ? current->id : "";
  }
}

HostNames Roll::pending_hosts(const std::function<bool(ChangeKind)>& selects) const {
  HostNames hosts = deployment.reachable(role);
  std::erase_if(hosts,
                [&](const std::string& host) { return !pending_.contains(host) || !selects(change(host).kind); });
  return hosts;
}

HostNames Roll::to_start() const {
  return pending_hosts([](ChangeKind kind) { return kind == ChangeKind::kInstall || kind == ChangeKind::kStart; });
}

HostNames Roll::to_restart() const {
  return pending_hosts([](ChangeKind kind) { return kind == ChangeKind::kRestart; });
}

HostNames Roll::running() const { return running_hosts(deployment.spec(), facts, role); }

WaitOptions Roll::wait_options(bool interruptible, std::string remedy) const {
  return {.stall_timeout_ms = options.stall_timeout_ms, .interruptible = interruptible, .remedy = std::move(remedy)};
}

Fallible<void> Roll::run_and_refresh(const std::map<std::string, BeginStep>& steps) {
  KZ_RETURN_IF_ERROR(run_steps(deployment, steps, options.accepted(role), options.stall_timeout_ms));
  HostNames hosts;
  for (const auto& entry : steps) {
    hosts.push_back(entry.first);
    checked_ms_[entry.first] = deployment.frontend().monotonic_ms();
  }
  return deployment.for_each(
      hosts, [this](const HostSpec& host) { return refresh_server(deployment, {host.name, role}, facts); });
}

Fallible<void> Roll::run_step(const HostNames& hosts, StepAction action) {
  std::map<std::string, BeginStep> steps;
  std::vector<ServerName> servers;
  for (const std::string& host : hosts) {
    steps[host] = {role, action, change(host).target.id, options.history, options.kill};
    servers.push_back({host, role});
  }
  if (options.before_steps && !servers.empty()) KZ_RETURN_IF_ERROR(options.before_steps(facts, servers));
  return run_and_refresh(steps);
}

void Roll::finish(const HostNames& hosts, const std::string& verb, int64_t started_ms) {
  if (hosts.empty()) return;
  for (const std::string& host : hosts) pending_.erase(host);
  Frontend& frontend = deployment.frontend();
  frontend.completed(fmt::format("{} {} in {}", verb, servers_text(deployment.spec(), hosts, role),
                                 seconds_text(frontend.monotonic_ms() - started_ms)));
}

Fallible<void> Roll::pause() {
  Frontend& frontend = deployment.frontend();
  const int64_t end_ms = frontend.monotonic_ms() + (has_restarted_ ? options.pause_ms : 0);
  for (int64_t left_ms = end_ms - frontend.monotonic_ms(); left_ms > 0; left_ms = end_ms - frontend.monotonic_ms()) {
    KZ_RETURN_IF_ERROR(check_interrupt(frontend));
    frontend.progress(fmt::format("pausing for {} s before the next restart", (left_ms + 999) / 1000));
    frontend.sleep(std::min(left_ms, kPauseSliceMs));
  }
  return {};
}

bool Roll::changes_release(const std::string& host) const {
  const std::string& target = change(host).target.id;
  return !target.empty() && target != earlier_release_.at(host);
}

Fallible<void> Roll::restart(const std::string& host, const AwaitRecovery& await_recovery) {
  has_restarted_ = true;
  KZ_RETURN_IF_ERROR(run_step({host}, StepAction::kRestart));
  const Fallible<void> recovered = await_recovery();
  return recovered ? recovered : std::unexpected(put_back(host, recovered.error(), await_recovery));
}

Failure Roll::put_back(const std::string& host, Failure cause, const AwaitRecovery& await_recovery) {
  // After a lost connection or Ctrl-C, nothing shows that the server is at fault.
  if (cause.code == Errc::kUnreachable || cause.code == Errc::kCancelled) return cause;
  cause = with_current_output(deployment, {host, role}, std::move(cause));

  // There must be an earlier release to go back to.
  const std::string& earlier = earlier_release_.at(host);
  const bool was_running = change(host).kind == ChangeKind::kRestart;
  if (!changes_release(host) || earlier.empty()) return cause;

  Fallible<void> done;
  if (!was_running) done = run_and_refresh({{host, {.role = role, .action = StepAction::kStop, .kill = options.kill}}});
  const StepAction action = was_running ? StepAction::kRestart : StepAction::kSelect;
  if (done) done = run_and_refresh({{host, {role, action, earlier, History::kPutBack, options.kill}}});
  if (done && await_recovery) done = await_recovery();

  if (done) {
    cause.append(fmt::format("\n{} was put back as it was", name(host)));
  } else {
    cause.append(fmt::format("\nputting {} back has failed too: {}", name(host), done.error().what()));
    append_separated(cause.remedy, "\n",
                     "repair the other servers, and then run this command again or `kz deploy rollback`");
  }
  return cause;
}

Fallible<bool> Roll::has_exited(const std::string& host) {
  const int64_t now_ms = deployment.frontend().monotonic_ms();
  int64_t& checked_ms = checked_ms_.try_emplace(host, now_ms).first->second;
  if (now_ms - checked_ms < kExitCheckIntervalMs) return false;
  checked_ms = now_ms;
  KZ_TRY(const HostFacts now, deployment.call(host, GatherFacts{.resolve_names = false}));
  // systemd starts a server again that has failed, so it may be running with another pid.
  const int32_t pid = facts.hosts.at(host).server(role).pid;
  return !now.server(role).running() || (pid != 0 && now.server(role).pid != pid);
}

}  // namespace kz::deploy
