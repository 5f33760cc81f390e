#include "cmd/deploy/operations/zookeeper_roll.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "cmd/deploy/model/cluster_requests.h"
#include "cmd/deploy/operations/ensemble.h"
#include "cmd/deploy/operations/steps.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"

namespace kz::deploy {
namespace {

// How long a run waits for servers that it has not touched. After that they count as down.
constexpr int64_t kEnsembleGraceMs = 15'000;
constexpr const char* kEnsembleRemedy = "`kz deploy logs --role zookeeper` shows why";

zk::QuorumConfig membership_after(const ClusterFacts& facts, const ServerChange& change) {
  return change.target.id.empty() ? server_membership(facts, change.server.host) : release_membership(change.target);
}

struct EnsembleView {
  ZooKeeperStates states{};
  std::optional<std::string> leader{};
  zk::QuorumConfig membership{};  // the leader's
  ZooKeeperIds ready{};           // in sync, or running and not yet known to the leader
  HostNames lagging{};            // the other running servers
};

// Polls the ensemble during one wait. The servers must reach the zxid that the leader had when it was first seen.
class EnsembleWatch {
 public:
  explicit EnsembleWatch(Roll& roll) : roll_(roll), started_ms_(roll.deployment.frontend().monotonic_ms()) {}

  bool grace_has_ended() const { return roll_.deployment.frontend().monotonic_ms() - started_ms_ >= kEnsembleGraceMs; }

  Fallible<EnsembleView> poll() {
    const Deployment& deployment = roll_.deployment;
    EnsembleView view;
    KZ_TRY(view.states, deployment.call_all(roll_.running(), QueryZooKeeper{}));
    view.leader = zookeeper_leader(view.states);
    if (!view.leader && !deployment.unreachable().empty()) view.leader = first_follower(view.states);
    if (!view.leader) {
      view.lagging = roll_.running();
      return view;
    }

    // The zxid to reach is fixed when a leader is first seen. Otherwise the servers would chase it under load.
    if (*view.leader != leader_) leader_zxid_ = view.states.at(*view.leader).zxid;
    leader_ = *view.leader;
    view.membership = server_membership(roll_.facts, leader_);
    for (const auto& [host, state] : view.states) {
      const ServerId id = deployment.host(host).zookeeper->id;
      if (has_caught_up(state, leader_zxid_) || !view.membership.servers.contains(id)) {
        view.ready.insert(id);
      } else {
        view.lagging.push_back(host);
      }
    }
    return view;
  }

  Poll waiting(const EnsembleView& view) const {
    if (!view.leader) return {false, std::ssize(view.lagging) + 1, "ZooKeeper has no leader"};
    return {false, std::ssize(view.lagging),
            "not in sync with the leader: " + servers_text(roll_.deployment.spec(), view.lagging, Role::kZooKeeper)};
  }

 private:
  // Stands in for a leader whose host is unreachable.
  static std::optional<std::string> first_follower(const ZooKeeperStates& states) {
    const auto found = std::ranges::find_if(states, [](const auto& entry) { return entry.second.mode == "follower"; });
    return found == states.end() ? std::nullopt : std::optional(found->first);
  }

  Roll& roll_;
  int64_t started_ms_;
  std::string leader_;
  int64_t leader_zxid_ = 0;
};

// Whether all running servers still respond that they are not serving after the grace time. Even a follower proves that
// there is a leader, which may only be too busy to respond. With --kill, a silent server is taken to hang.
Fallible<bool> ensemble_is_idle(Roll& roll) {
  EnsembleWatch watch(roll);
  const bool may_elect = quorum_is_possible(roll.deployment.spec(), roll.facts);
  bool idle = false;
  const WaitOptions options{.remedy = kEnsembleRemedy};
  KZ_RETURN_IF_ERROR(wait_until(roll.deployment.frontend(), options, [&]() -> Fallible<Poll> {
    KZ_TRY(const EnsembleView view, watch.poll());
    const bool serving = std::ranges::any_of(view.states, [](const auto& entry) { return !entry.second.mode.empty(); });
    idle = !serving && (roll.options.kill || are_known_idle(view.states, roll.running()));
    if (serving || (idle && !may_elect)) return Poll{.done = true};
    if (!watch.grace_has_ended()) return watch.waiting(view);
    if (idle) return Poll{.done = true};
    return failure("cannot check whether ZooKeeper is serving, because a running server does not respond",
                   "`kz deploy status` shows which; to go on, run `kz deploy stop --role zookeeper --accept-outage`, "
                   "with --kill if it hangs, and then this command again");
  }));
  return idle;
}

// Waits for a leader, and until the `required` servers are in sync. Sets `culprit` to one of them that is not. The
// others get some time too, because a run that was killed may have restarted one.
Fallible<void> await_ensemble(Roll& roll, const HostNames& required, bool interruptible, std::string& culprit) {
  if (!quorum_is_possible(roll.deployment.spec(), roll.facts)) return {};
  EnsembleWatch watch(roll);
  const WaitOptions options = roll.wait_options(interruptible, kEnsembleRemedy);
  return wait_until(roll.deployment.frontend(), options, [&]() -> Fallible<Poll> {
    KZ_TRY(const EnsembleView view, watch.poll());
    culprit.clear();
    for (const std::string& host : required) {
      if (std::ranges::count(view.lagging, host) == 0 && view.states.contains(host)) continue;
      culprit = host;
      KZ_TRY(const bool exited, roll.has_exited(host));
      if (exited) return failure(roll.name(host) + " has exited");
    }

    const bool done = view.leader && culprit.empty() && (view.lagging.empty() || watch.grace_has_ended());
    return done ? Poll{.done = true} : watch.waiting(view);
  });
}

// The order of restarts: servers that do not serve, observers, followers, and the leader last.
int restart_rank(const ZooKeeperState& state) {
  return state.mode.empty() ? 0 : state.mode == "observer" ? 1 : state.mode == "follower" ? 2 : 3;
}

// Returns the next server to restart, as soon as the others can do without it.
Fallible<std::string> await_next_zookeeper(Roll& roll) {
  const ClusterSpec& spec = roll.deployment.spec();
  EnsembleWatch watch(roll);
  std::string next;
  KZ_RETURN_IF_ERROR(
      wait_until(roll.deployment.frontend(), roll.wait_options(true, kEnsembleRemedy), [&]() -> Fallible<Poll> {
        KZ_TRY(EnsembleView view, watch.poll());
        if (!view.leader) return watch.waiting(view);

        // Choose the next server, and give the others some time to catch up.
        next = std::ranges::min(roll.to_restart(), {},
                                [&](const std::string& host) { return restart_rank(view.states[host]); });
        std::erase(view.lagging, next);
        if (!view.lagging.empty() && !watch.grace_has_ended()) return watch.waiting(view);

        // The leader is restarted last, so the others then elect a leader with the new membership. That is the list of
        // servers in the release that the leader restarts with. Any other server needs a quorum of the running leader's
        // membership.
        const bool is_leader = restart_rank(view.states[next]) == 3;
        const zk::QuorumConfig membership =
            is_leader ? membership_after(roll.facts, roll.change(next)) : view.membership;
        const ServerId id = roll.deployment.host(next).zookeeper->id;
        view.ready.erase(id);

        // The restart is safe if the others that are in sync are a quorum. If the running ones would be, wait for them.
        // Otherwise waiting cannot help, and only the operator can accept the outage.
        if (membership.is_quorum(view.ready)) return Poll{.done = true};
        ZooKeeperIds others = running_zookeeper_ids(spec, roll.facts);
        others.erase(id);
        if (membership.is_quorum(others)) return watch.waiting(view);
        if (roll.options.accepted(Role::kZooKeeper) != Outage::kNone) return Poll{.done = true};
        return failure("ZooKeeper would lose its quorum without " + roll.name(next),
                       "start the other ZooKeeper servers, or add --accept-outage");
      }));
  return next;
}

Fallible<void> start_zookeeper_servers(Roll& roll) {
  const int64_t started_ms = roll.deployment.frontend().monotonic_ms();
  HostNames started = roll.to_start();
  KZ_RETURN_IF_ERROR(roll.run_step(started, StepAction::kStart));

  // If the ensemble does not serve even now, the servers that are due for a restart get it together. There is no
  // service to interrupt, and one server alone could not recover if the old settings are the cause.
  if (!roll.to_restart().empty()) {
    KZ_TRY(const bool idle, ensemble_is_idle(roll));
    if (idle) {
      const HostNames restarted = roll.to_restart();
      KZ_RETURN_IF_ERROR(roll.run_step(restarted, StepAction::kRestart));
      started.insert(started.end(), restarted.begin(), restarted.end());
    }
  }

  std::string culprit;
  if (Fallible<void> ready = await_ensemble(roll, started, true, culprit); !ready) {
    return culprit.empty() ? ready : std::unexpected(roll.put_back(culprit, ready.error()));
  }
  roll.finish(started, "Started", started_ms);
  return {};
}

}  // namespace

Fallible<void> roll_zookeeper(Roll& roll) {
  Frontend& frontend = roll.deployment.frontend();
  const HostNames started = roll.to_start();
  KZ_RETURN_IF_ERROR(start_zookeeper_servers(roll));

  std::string culprit;
  const bool restarts = !roll.to_restart().empty();
  while (!roll.to_restart().empty()) {
    KZ_RETURN_IF_ERROR(roll.pause());
    KZ_TRY(const std::string host, await_next_zookeeper(roll));
    KZ_RETURN_IF_ERROR(check_interrupt(frontend));
    const int64_t started_ms = frontend.monotonic_ms();
    KZ_RETURN_IF_ERROR(roll.restart(host, [&] { return await_ensemble(roll, {host}, false, culprit); }));
    roll.finish({host}, "Restarted", started_ms);
  }

  // The leader knows a new member only after its own restart, so only now can the new servers be seen in sync.
  if (restarts && !started.empty()) KZ_RETURN_IF_ERROR(await_ensemble(roll, started, true, culprit));
  return {};
}

std::string zookeeper_outage(const ClusterSpec& spec, const ClusterFacts& facts, const Plan& plan) {
  if (std::ranges::all_of(facts.zookeeper, [](const auto& entry) { return entry.second.mode.empty(); })) return {};

  // The servers that the plan starts count as running, because they start before any restart.
  ZooKeeperIds available = running_zookeeper_ids(spec, facts);
  for (const ServerChange& change : plan.changes) {
    if (change.server.role == Role::kZooKeeper) available.insert(host_named(spec, change.server.host)->zookeeper->id);
  }

  // Without the restarting server, the others must be a quorum of both its old and its new membership.
  for (const ServerChange& change : plan.changes) {
    if (change.server.role != Role::kZooKeeper || change.kind != ChangeKind::kRestart) continue;
    const HostSpec& host = *host_named(spec, change.server.host);
    ZooKeeperIds others = available;
    others.erase(host.zookeeper->id);
    if (!server_membership(facts, host.name).is_quorum(others) || !membership_after(facts, change).is_quorum(others)) {
      return server_text(spec, change.server);
    }
  }
  return {};
}

}  // namespace kz::deploy
