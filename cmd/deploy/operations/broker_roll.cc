#include "cmd/deploy/operations/broker_roll.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "cmd/deploy/model/cluster_requests.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"

namespace kz::deploy {
namespace {

class BrokerRoll {
 public:
  explicit BrokerRoll(Roll& roll) : roll_(roll), deployment_(roll.deployment), frontend_(roll.deployment.frontend()) {}

  Fallible<void> run() {
    KZ_RETURN_IF_ERROR(start_stopped());
    KZ_RETURN_IF_ERROR(await_unchanged());

    while (lost_.empty() && !roll_.to_restart().empty()) {
      KZ_RETURN_IF_ERROR(roll_.pause());
      KZ_TRY(const std::string host, choose_next());
      KZ_RETURN_IF_ERROR(restart(host));
    }
    if (lost_.empty()) return {};
    return failure(lost_[0].message(), lost_[0].remedy() + ". Then run this command again");
  }

 private:
  int32_t id(const std::string& host) const { return deployment_.host(host).broker->id; }

  std::vector<int32_t> new_disks() const {
    std::vector<int32_t> ids;
    for (const HostSpec* host : hosts_with(deployment_.spec(), Role::kBroker)) {
      if (roll_.options.restored || std::ranges::count(deployment_.new_disks, host->name) > 0)
        ids.push_back(host->broker->id);
    }
    return ids;
  }

  // For a wait on a broker that this run has not touched.
  WaitOptions repair_options(const std::string& host) const {
    return roll_.wait_options(true,
                              fmt::format("`kz deploy logs --host {0}` shows why; if the broker cannot recover, "
                                          "run `kz deploy stop --host {0} --role broker` and then this command again",
                                          host));
  }

  template <class Request>
  Fallible<typename Request::Response> request(const Request& body, bool interruptible) {
    const WaitOptions options = roll_.wait_options(interruptible, "`kz deploy status` shows the state of the brokers");
    return retry_while_unavailable(frontend_, options, [&] { return deployment_.call_kafka(body); });
  }

  // Waits for a broker that runs with an offline log directory. The replicas in that directory never rejoin their ISRs,
  // so registration is enough. await_safe_stop() still protects their partitions.
  Fallible<void> await_degraded(const std::string& host) {
    KZ_TRY(const bool registered, await_registration(host));
    if (!registered) return failure(roll_.name(host) + " has exited");
    if (!recovered_.insert(host).second) return {};
    Findings findings = missing_data_findings(deployment_.host(host), Role::kBroker, roll_.facts.hosts.at(host));
    for (Finding& finding : findings) finding.level = Level::kWarning;
    frontend_.print_findings(findings);
    return {};
  }

  Fallible<void> await_recovery(const std::string& host, const IsrRecord& before, const WaitOptions& options) {
    const HostFacts& found = roll_.facts.hosts.at(host);
    if (serves_without_missing_data(deployment_.host(host), found.broker.current, found)) return await_degraded(host);
    const auto poll = [&]() -> Fallible<Poll> {
      const Fallible<Recovery> recovery =
          deployment_.call_kafka(CheckBrokerRecovery{id(host), before, started_.contains(host), new_disks()});
      // The broker is not at fault, so it must not be put back.
      if (recovery && !recovery->lost.empty()) {
        lost_ = recovery->lost;
        return Poll{.done = true};
      }
      if (!recovery || !recovery->done) {
        KZ_TRY(const bool exited, roll_.has_exited(host));
        if (exited) return failure(roll_.name(host) + " has exited");
      }
      KZ_RETURN_IF_ERROR(recovery);
      return Poll{recovery->done, recovery->remaining, recovery->summary};
    };
    KZ_RETURN_IF_ERROR(wait_until(frontend_, options, poll));
    recovered_.insert(host);
    return {};
  }

  // Without ZooKeeper, a broker would fail only after its connection timeout.
  Fallible<void> require_zookeeper() {
    const HostNames hosts = deployment_.reachable(Role::kZooKeeper);
    if (hosts.empty() || hosts.size() < hosts_with(deployment_.spec(), Role::kZooKeeper).size()) return {};
    KZ_TRY(const auto states, deployment_.call_all(hosts, QueryZooKeeper{}));
    if (std::ranges::any_of(states, [](const auto& entry) { return !entry.second.mode.empty(); })) return {};
    return failure("no broker can start, because ZooKeeper has no quorum", "`kz deploy start` starts all servers");
  }

  Fallible<void> start_stopped() {
    const HostNames hosts = roll_.to_start();
    if (hosts.empty()) return {};
    KZ_RETURN_IF_ERROR(require_zookeeper());

    const int64_t started_ms = frontend_.monotonic_ms();
    started_.insert(hosts.begin(), hosts.end());
    KZ_RETURN_IF_ERROR(roll_.run_step(hosts, StepAction::kStart));
    for (const std::string& host : hosts) {
      const Fallible<void> recovered = await_recovery(host, {}, roll_.wait_options(true, ""));
      if (!recovered) return std::unexpected(roll_.put_back(host, recovered.error()));
    }

    // The first checks have skipped the partitions whose leader was still starting.
    for (const std::string& host : hosts) {
      if (host != hosts.back()) KZ_RETURN_IF_ERROR(await_recovery(host, {}, roll_.wait_options(true, "")));
    }
    roll_.finish(hosts, "Started", started_ms);
    return {};
  }

  // Waits for the recovery of the running brokers that this run does not restart, because a run that was killed may
  // have just restarted one. A broker that is due for a restart is only checked, since the restart may be its repair.
  Fallible<void> await_unchanged() {
    const HostNames due = roll_.to_restart();
    for (const std::string& host : roll_.running()) {
      if (recovered_.contains(host)) continue;
      if (std::ranges::count(due, host) == 0) {
        KZ_RETURN_IF_ERROR(await_recovery(host, {}, repair_options(host)));
      } else {
        const Fallible<Recovery> recovery = deployment_.call_kafka(CheckBrokerRecovery{id(host), {}});
        if (!recovery && recovery.error().code != Errc::kUnavailable) return std::unexpected(recovery.error());
        if (recovery && recovery->done) recovered_.insert(host);
      }
    }
    return {};
  }

  // A broker that has not recovered goes first, and the controller last.
  Fallible<std::string> choose_next() {
    const HostNames due = roll_.to_restart();
    const auto unrecovered =
        std::ranges::find_if(due, [this](const std::string& host) { return !recovered_.contains(host); });
    if (unrecovered != due.end()) return *unrecovered;
    KZ_TRY(const KafkaState kafka, request(QueryKafka{.overrides = false}, true));
    return id(due.front()) == kafka.controller && due.size() > 1 ? due[1] : due.front();
  }

  // A broker that is not registered may be recovering its logs, which a restart would begin again. Returns false if the
  // broker has exited instead.
  Fallible<bool> await_registration(const std::string& host) {
    bool exited = false;
    KZ_RETURN_IF_ERROR(wait_until(frontend_, repair_options(host), [&]() -> Fallible<Poll> {
      KZ_TRY(exited, roll_.has_exited(host));
      if (exited) return Poll{.done = true};
      KZ_TRY(const KafkaState kafka, deployment_.call_kafka(QueryKafka{.overrides = false}));
      return Poll{std::ranges::count(kafka.brokers, id(host), &BrokerState::id) > 0, 0,
                  roll_.name(host) + " is running, but has not registered yet"};
    }));
    return !exited;
  }

  Fallible<void> await_safe_stop(const std::string& host) {
    const WaitOptions options =
        roll_.wait_options(true, fmt::format("`kz can-stop {}` lists the partitions", id(host)));
    const Outage accepted = roll_.options.accepted(Role::kBroker);
    return wait_until(frontend_, options, [&] { return check_stop(deployment_, {host}, Role::kBroker, accepted); });
  }

  // Waits until the broker may stop, and returns the ISRs that it must rejoin.
  Fallible<IsrRecord> prepare_stop(const std::string& host) {
    if (!recovered_.contains(host) && roll_.options.kill) {
      // With --kill, a broker that hangs is not awaited. QueryKafka omits it even while it is registered.
      const Fallible<KafkaState> kafka = deployment_.call_kafka(QueryKafka{});
      if (!kafka && kafka.error().code != Errc::kUnavailable) return std::unexpected(kafka.error());
      if (!kafka || std::ranges::count(kafka->brokers, id(host), &BrokerState::id) == 0) return IsrRecord{};
    }

    if (!recovered_.contains(host)) {
      KZ_TRY(const bool registered, await_registration(host));
      if (!registered) return IsrRecord{};
    }

    // The broker may stop only when all others have recovered, and its partitions can do without it.
    for (const std::string& other : roll_.running()) {
      if (other != host && !recovered_.contains(other))
        KZ_RETURN_IF_ERROR(await_recovery(other, {}, repair_options(other)));
    }
    KZ_RETURN_IF_ERROR(await_safe_stop(host));
    return request(RecordIsr{id(host)}, true);
  }

  Fallible<void> restart(const std::string& host) {
    const int64_t started_ms = frontend_.monotonic_ms();
    KZ_TRY(const IsrRecord before, prepare_stop(host));
    KZ_RETURN_IF_ERROR(check_interrupt(frontend_));

    started_.insert(host);
    KZ_RETURN_IF_ERROR(
        roll_.restart(host, [&] { return await_recovery(host, before, roll_.wait_options(false, "")); }));
    roll_.finish({host}, "Restarted", started_ms);
    return {};
  }

  Roll& roll_;
  Deployment& deployment_;
  Frontend& frontend_;
  std::set<std::string> recovered_;  // the hosts whose broker this run has seen recovered
  std::set<std::string> started_;    // those whose broker it has started or restarted; only they get leadership back
  Findings lost_;                    // see Recovery::lost
};

}  // namespace

Fallible<void> roll_brokers(Roll& roll) { return BrokerRoll(roll).run(); }

std::string partition_lines(const std::vector<std::string>& first, int64_t count) {
  std::string text;
  for (const std::string& line : first) text += "\n  " + line;
  if (count > std::ssize(first)) text += fmt::format("\n  and {} more", count - std::ssize(first));
  return text;
}

}  // namespace kz::deploy
