#include "core/broker/partition_election/leader_election.h"

#include <algorithm>
#include <functional>

#include "core/base/check.h"
#include "core/base/planted_bugs.h"
#include "core/base/saturating_add.h"

namespace kz::broker {
namespace {

using Replicas = std::vector<ElectionReplica>;

bool in_isr(const ElectionInput& input, BrokerId id) { return std::ranges::count(input.current.isr, id) > 0; }

std::vector<BrokerId> ids_where(const Replicas& replicas, auto&& fits) {
  std::vector<BrokerId> out;
  for (const ElectionReplica& r : replicas) {
    if (std::invoke(fits, r)) out.push_back(r.id);
  }
  return out;
}

zkdata::PartitionStateNode with_leader(const ElectionInput& input, BrokerId leader, std::vector<BrokerId> isr) {
  KZ_ASSERT_MSG(leader == kNoLeader || std::ranges::count(isr, leader) > 0, "the leader is in the ISR");
  zkdata::PartitionStateNode next = input.current;
  next.leader = leader;
  ++next.leader_epoch;
  next.isr = std::move(isr);
  next.wait_until_ms.reset();
  return next;
}

// `isr` is in the order of the assignment, and its logs are equally good.
ElectionResult elect_first(const ElectionInput& input, std::vector<BrokerId> isr, bool unclean) {
  KZ_ASSERT_MSG(!unclean || input.unclean_allowed, "an ISR member takes part in a clean election");
  const bool recovering = input.current.recovering || (unclean && input.recovery_supported);
  if (recovering) isr.resize(1);  // KIP-704
  ElectionResult out{.state = with_leader(input, isr.front(), isr),
                     .recipients = ids_where(input.replicas, [](const auto& r) { return r.broker_epoch >= 0; }),
                     .unclean = unclean};
  out.state->recovering = recovering;
  return out;
}

// Removes the candidates that may lack a record which Apache would keep. `members` are the ISR members that have
// responded. Those that Apache's controller would have in the ISR come first in the result.
std::vector<BrokerId> safe_candidates(const ElectionInput& input, Replicas members, std::vector<BrokerId> candidates) {
  std::ranges::sort(members, {}, &ElectionReplica::broker_epoch);
  std::vector<BrokerId> bases = ids_where(members, &ElectionReplica::stayed_up);  // since the wait began
  if (bases.empty()) bases = {members.front().id};
  const auto is_base = [&](BrokerId id) { return std::ranges::count(bases, id) > 0; };
  std::erase_if(candidates, [&](BrokerId id) {
    const kafka::LogReport& log = input.reports.at(id);
    return !is_base(id) && std::ranges::none_of(bases, [&](BrokerId base) {
      const kafka::LogReport& kept = input.reports.at(base);
      if (!kept || !log) return kept && kept->offset == 0;
      // The last leader had every earlier committed record, and so has a log with a record from it.
      const bool supersedes =
          log->epoch >= input.current.leader_epoch - 1 && log->epoch > kept->epoch && kept->epoch >= 0;
      return supersedes || kafka::extends(*log, *kept);
    });
  });
  std::ranges::stable_partition(candidates, is_base);
  return candidates;
}

// Returns the time until which the partition waits for the replicas that have not reported.
int64_t end_of_wait(const ElectionInput& input, const Replicas& members) {
  const auto report_of = [&](const ElectionReplica& r) -> const kafka::LogReport& { return input.reports.at(r.id); };
  if (input.unclean_allowed || !std::ranges::all_of(members, [&](const auto& r) { return report_of(r).has_value(); }))
    return input.asked_ms;
  const int64_t limit_ms = input.wait_ms < 0 ? INT64_MAX : saturating_add(input.asked_ms, input.wait_ms);
  const std::optional<int64_t> begun = input.current.wait_until_ms;
  if (!begun) {
    // If all brokers stop at once, the last one may not learn that it was elected. Only a backup looks the same.
    const bool stopped_last = input.current.isr.size() == 1 && report_of(members.front())->completeness.is_complete();
    return stopped_last && input.wait_ms >= 0 ? input.asked_ms : limit_ms;
  }
  // A wait that ended during another outage has not given the others a chance.
  const bool missed = *begun <= input.asked_ms && std::ranges::none_of(members, &ElectionReplica::stayed_up);
  return missed ? limit_ms : std::min(limit_ms, *begun);
}

// Implements the table in the header. The partition has no leader, so no log grows.
ElectionResult elect_by_reports(const ElectionInput& input) {
  KZ_ASSERT(input.current.leader == kNoLeader);
  const kafka::ReplicaLogReports& reports = input.reports;
  const auto electable = [&](const ElectionReplica& r) {
    return r.online && reports.contains(r.id) && !(reports.at(r.id) && reports.at(r.id)->other_topic);
  };
  // A log with a gap is repaired outside the ISR, unless no equal log is intact.
  const auto equal_logs = [&](BrokerId best) {
    const kafka::LogReport& end = reports.at(best);
    const std::vector<BrokerId> intact = ids_where(input.replicas, [&](const ElectionReplica& r) {
      if (!end || !electable(r) || !reports.at(r.id)) return false;
      const kafka::LogEnd& log = *reports.at(r.id);
      return log.epoch == end->epoch && log.offset == end->offset && !log.has_gap;
    });
    return intact.empty() ? std::vector{best} : intact;
  };
  std::vector<BrokerId> candidates = ids_where(input.replicas, electable);
  // Removing the leader has taken one epoch. A backup has a clean shutdown marker too, but from an earlier epoch.
  for (const BrokerId id : candidates) {
    const LeaderEpoch led = reports.at(id) ? reports.at(id)->completeness.last_led_epoch().value_or(-1) : -1;
    if (led >= 0 && led == input.current.leader_epoch - 1 && !reports.at(id)->has_gap)
      return elect_first(input, equal_logs(id), false);
  }

  Replicas members = input.replicas;
  // If no log with the topic's id has a record, it may be ZooKeeper that has the wrong id (KAFKA-14190).
  const bool id_confirmed =
      std::ranges::any_of(candidates, [&](BrokerId id) { return reports.at(id) && reports.at(id)->offset > 0; });
  std::erase_if(members, [&](const ElectionReplica& r) {
    if (!reports.contains(r.id) || !in_isr(input, r.id)) return true;
    return reports.at(r.id) && reports.at(r.id)->other_topic && !id_confirmed;
  });
  ElectionResult out;
  out.needs_reports = std::ranges::any_of(input.replicas, [&](const ElectionReplica& r) {
    return r.online ? !reports.contains(r.id) : r.broker_epoch >= 0 && !r.shutting_down && !r.asked;
  });
  const bool unclean = members.empty();
  if (!unclean) candidates = safe_candidates(input, members, std::move(candidates));
  if (candidates.empty() || (unclean && !input.unclean_allowed)) return out;
  if (planted_bugs.elect_without_comparing) return elect_first(input, {candidates.front()}, unclean);

  const int64_t until_ms = end_of_wait(input, members);
  if (reports.size() < input.replicas.size() && input.asked_ms < until_ms) {
    // A successor of this controller, kz's or Apache's, continues from this state.
    zkdata::PartitionStateNode next = input.current;
    std::ranges::sort(candidates);
    next.isr = std::move(candidates);
    next.wait_until_ms = until_ms;
    // After a write, a member that has restarted counts as staying up again.
    if (next != input.current || std::ranges::none_of(members, &ElectionReplica::stayed_up))
      out.state = std::move(next);
    return out;
  }

  out = elect_first(input, equal_logs(kafka::best_log(candidates, reports)), unclean);
  out.state->lossy_epoch = out.state->leader_epoch;
  return out;
}

// No ISR member has stayed up.
ElectionResult elect_after_outage(const ElectionInput& input) {
  const BrokerId leader = input.current.leader;
  // That leader still serves, and its followers may catch up.
  if (std::ranges::any_of(input.replicas, [&](const auto& r) { return r.id == leader && r.shutting_down; })) return {};
  const std::vector<BrokerId> online = ids_where(input.replicas, &ElectionReplica::online);
  if (leader == kNoLeader) return elect_by_reports(input);
  // The ISR stays as it is, because any member may be the first to return.
  return {.state = with_leader(input, kNoLeader, input.current.isr),
          .recipients = online,
          .needs_reports = !online.empty()};
}

}  // namespace

ElectionResult elect_leader(ElectionKind kind, const ElectionInput& input) {
  const Replicas& replicas = input.replicas;
  const bool needs_reports = input.current.leader == kNoLeader && replicas.size() > 1;
  const std::vector<BrokerId> eligible =
      ids_where(replicas, [&](const auto& r) { return !needs_reports && r.stayed_up && in_isr(input, r.id); });
  const auto is_eligible = [&](BrokerId id) { return std::ranges::count(eligible, id) > 0; };
  std::vector<BrokerId> isr = input.current.isr;
  std::vector<BrokerId> preference = ids_where(replicas, [](const auto&) { return true; });
  ElectionResult out;
  switch (kind) {
    case ElectionKind::kOffline:
      if (eligible.empty()) return elect_after_outage(input);
      out.recipients = ids_where(replicas, &ElectionReplica::online);
      preference.insert(preference.begin(), input.current.leader);  // if only a follower has restarted
      std::erase_if(isr, std::not_fn(is_eligible));
      break;
    case ElectionKind::kReassign:
      out.recipients = preference = input.target_replicas;
      break;
    case ElectionKind::kPreferred:
      out.recipients = preference;
      preference.resize(std::min<size_t>(preference.size(), 1));
      break;
    case ElectionKind::kControlledShutdown:
      out.recipients = ids_where(replicas, [](const auto& r) { return r.online || r.shutting_down; });
      isr = zkdata::without(isr, ids_where(replicas, &ElectionReplica::shutting_down));
      break;
  }
  const auto leader = std::ranges::find_if(preference, is_eligible);
  if (leader != preference.end()) out.state = with_leader(input, *leader, std::move(isr));
  return out;
}

}  // namespace kz::broker
