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
  if (leader != kNoLeader) next.lost.clear();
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

// ---- the reports ----

// Returns the replica's report, or null if it has not responded or is on Apache's broker, which cannot report.
const kafka::LogEnd* reported_log(const ElectionInput& input, BrokerId id) {
  const auto report = input.reports.find(id);
  return report != input.reports.end() && report->second ? &*report->second : nullptr;
}

bool has_log_of_other_topic(const ElectionInput& input, BrokerId id) {
  const kafka::LogEnd* log = reported_log(input, id);
  return log != nullptr && log->other_topic;
}

bool has_lost_log(const ElectionInput& input, BrokerId id) {
  const kafka::LogEnd* log = reported_log(input, id);
  return log != nullptr && log->lost;
}

// Returns the replicas that have responded and could lead, in the order of the assignment.
std::vector<BrokerId> electable_replicas(const ElectionInput& input) {
  return ids_where(input.replicas, [&](const ElectionReplica& r) {
    if (has_lost_log(input, r.id) && !input.unclean_allowed) return false;
    return r.online && input.reports.contains(r.id) && !has_log_of_other_topic(input, r.id);
  });
}

// Whether a running replica has yet to be asked, or has yet to respond.
bool lacks_reports(const ElectionInput& input) {
  return std::ranges::any_of(input.replicas, [&](const ElectionReplica& r) {
    if (r.online) return !input.reports.contains(r.id);
    // A replica that is offline on a running broker responds if its log has another topic id. It is asked only once,
    // because one on a failed disk never responds.
    return r.broker_epoch >= 0 && !r.shutting_down && !r.asked;
  });
}

// Returns the ISR members that have responded. A log with another topic id may be the best one, if it is ZooKeeper that
// has the wrong id (KAFKA-14190). Its replica therefore counts as absent, and not as empty. So does one that has lost
// its log.
Replicas responding_members(const ElectionInput& input) {
  Replicas members = input.replicas;
  std::erase_if(members, [&](const ElectionReplica& r) {
    return !in_isr(input, r.id) || !input.reports.contains(r.id) || has_log_of_other_topic(input, r.id) ||
           has_lost_log(input, r.id);
  });
  return members;
}

// If every ISR member has lost its log, returns the other replicas that have one. No better log can return.
Replicas substitutes_for_lost_isr(const ElectionInput& input) {
  const std::vector<BrokerId>& isr = input.current.isr;
  if (isr.empty() || !std::ranges::all_of(isr, [&](BrokerId id) { return has_lost_log(input, id); })) return {};
  const std::vector<BrokerId> electable = electable_replicas(input);
  Replicas substitutes = input.replicas;
  std::erase_if(substitutes, [&](const ElectionReplica& r) {
    const kafka::LogEnd* log = reported_log(input, r.id);
    return std::ranges::count(electable, r.id) == 0 || (log != nullptr && log->missing);
  });
  return substitutes;
}

// The epoch of the last leader. Removing that leader has taken one more epoch.
LeaderEpoch last_leaders_epoch(const ElectionInput& input) { return input.current.leader_epoch - 1; }

// Returns the last leader if it has reported that it has lost nothing.
std::optional<BrokerId> complete_last_leader(const ElectionInput& input) {
  for (const BrokerId id : electable_replicas(input)) {
    const kafka::LogEnd* log = reported_log(input, id);
    // A log that was restored from a backup can be complete too, but it then names an earlier epoch.
    if (log != nullptr && log->completeness.last_led_epoch() == last_leaders_epoch(input) && !log->has_gap) return id;
  }
  return std::nullopt;
}

// ---- the candidates ----

// Whether the replica `id` is known to have every committed record of the replica `base`.
bool has_all_records_of(const ElectionInput& input, BrokerId id, BrokerId base) {
  const kafka::LogEnd* log = reported_log(input, id);
  const kafka::LogEnd* kept = reported_log(input, base);
  if (kept == nullptr) return false;
  if (log == nullptr) return kept->offset == 0;

  // The last leader had every record that was committed before its epoch. A log with a record of that epoch therefore
  // has them too, and supersedes a log that ends in an earlier epoch.
  const bool supersedes = log->epoch >= last_leaders_epoch(input) && log->epoch > kept->epoch && kept->epoch >= 0;
  return supersedes || kafka::extends(*log, *kept);
}

// Returns the replicas that may lead without losing a record which Apache would keep, in order of preference.
std::vector<BrokerId> safe_candidates(const ElectionInput& input, Replicas members) {
  std::vector<BrokerId> candidates = electable_replicas(input);
  if (members.empty()) return candidates;  // only an unclean election can use them, and it promises nothing

  // The bases are the members that Apache's controller would have in the ISR by now: those that have been waiting, or
  // else the one that registered first.
  std::ranges::sort(members, {}, &ElectionReplica::broker_epoch);
  std::vector<BrokerId> bases = ids_where(members, &ElectionReplica::waiting);
  if (bases.empty()) bases = {members.front().id};
  const auto is_base = [&](BrokerId id) { return std::ranges::count(bases, id) > 0; };

  std::erase_if(candidates, [&](BrokerId id) {
    const auto is_extended = [&](BrokerId base) { return has_all_records_of(input, id, base); };
    return !is_base(id) && std::ranges::none_of(bases, is_extended);
  });
  std::ranges::stable_partition(candidates, is_base);
  return candidates;
}

// Returns the new ISR for the log of `best`: all replicas with an equal log, in the order of the assignment. A log with
// a gap is repaired outside the ISR, unless no equal log is intact.
std::vector<BrokerId> equal_logs(const ElectionInput& input, BrokerId best) {
  const kafka::LogEnd* end = reported_log(input, best);
  if (end == nullptr) return {best};

  std::vector<BrokerId> intact = electable_replicas(input);
  std::erase_if(intact, [&](BrokerId id) {
    const kafka::LogEnd* log = reported_log(input, id);
    return log == nullptr || log->epoch != end->epoch || log->offset != end->offset || log->has_gap;
  });
  return intact.empty() ? std::vector{best} : intact;
}

// ---- the wait ----

bool any_is_waiting(const Replicas& members) { return std::ranges::any_of(members, &ElectionReplica::waiting); }

// Returns the wall clock time until which the partition waits for the replicas that have not reported.
int64_t end_of_wait(const ElectionInput& input, const Replicas& members) {
  const int64_t full_wait_ms = input.wait_ms < 0 ? INT64_MAX : saturating_add(input.asked_ms, input.wait_ms);
  const std::optional<int64_t> stored_ms = input.current.wait_until_ms;
  if (!stored_ms) return full_wait_ms;

  // A wait that ran out during a second outage has given the other replicas no chance to return, so it begins again.
  const bool ran_out_unattended = *stored_ms <= input.asked_ms && !any_is_waiting(members);
  return ran_out_unattended ? full_wait_ms : std::min(full_wait_ms, *stored_ms);
}

// `members` are the replicas whose return has begun the wait.
ElectionResult wait_for_replicas(const ElectionInput& input, const Replicas& members, std::vector<BrokerId> isr) {
  zkdata::PartitionStateNode next = input.current;
  std::ranges::sort(isr);
  next.isr = std::move(isr);
  next.wait_until_ms = end_of_wait(input, members);

  // If all members have restarted, even an unchanged state is written, because the write makes them count as waiting.
  ElectionResult out{.needs_reports = lacks_reports(input)};
  if (next != input.current || !any_is_waiting(members)) out.state = std::move(next);
  return out;
}

// ---- the table in the header ----

enum class Row : uint8_t {
  kLastLeaderIsComplete,
  kNoMember,
  kNoCandidate,
  kAllReported,
  kUncleanAllowed,
  kMemberCannotReport,
  kWaitIsOver,
  kWait,
};

Row first_matching_row(const ElectionInput& input, const Replicas& members, const std::vector<BrokerId>& candidates) {
  const auto cannot_report = [&](const ElectionReplica& r) {
    return in_isr(input, r.id) && reported_log(input, r.id) == nullptr;
  };
  // A replica that has started while the others were being asked may make an unclean election unnecessary.
  const bool all_asked = std::ranges::all_of(
      input.replicas, [&](const ElectionReplica& r) { return !r.online || r.asked || input.reports.contains(r.id); });

  if (complete_last_leader(input)) return Row::kLastLeaderIsComplete;
  if (members.empty() && !(input.unclean_allowed && all_asked)) return Row::kNoMember;
  if (candidates.empty()) return Row::kNoCandidate;
  if (input.reports.size() >= input.replicas.size()) return Row::kAllReported;
  if (input.unclean_allowed) return Row::kUncleanAllowed;
  if (std::ranges::any_of(members, cannot_report)) return Row::kMemberCannotReport;
  if (input.asked_ms >= end_of_wait(input, members)) return Row::kWaitIsOver;
  return Row::kWait;
}

// Elects a leader for a partition that has none, by the table in the header. The rows that leave the switch elect the
// best candidate. `planted_bugs` are deliberate faults, which only tests turn on to prove that they detect them.
ElectionResult elect_by_reports(const ElectionInput& input) {
  KZ_ASSERT(input.current.leader == kNoLeader);
  const Replicas substitutes = substitutes_for_lost_isr(input);
  const Replicas members = substitutes.empty() ? responding_members(input) : substitutes;
  const std::vector<BrokerId> candidates =
      substitutes.empty() ? safe_candidates(input, members) : ids_where(substitutes, [](const auto&) { return true; });
  const bool unclean = members.empty();

  const Row row = first_matching_row(input, members, candidates);
  switch (row) {
    case Row::kLastLeaderIsComplete:
      return elect_first(input, equal_logs(input, *complete_last_leader(input)), false);
    case Row::kNoMember:
    case Row::kNoCandidate:
      return {.needs_reports = lacks_reports(input)};
    case Row::kWait:
      if (planted_bugs.elect_without_comparing) break;
      // With the candidates as the ISR, a successor of this controller, kz's or Apache's, elects no worse log. A
      // substitute stays outside, because it would rule out a better log that does not extend its own.
      return wait_for_replicas(input, members, substitutes.empty() ? candidates : input.current.isr);
    case Row::kAllReported:
    case Row::kUncleanAllowed:
    case Row::kMemberCannotReport:
    case Row::kWaitIsOver:
      break;
  }
  if (planted_bugs.elect_without_comparing) return elect_first(input, {candidates.front()}, unclean);

  // Nothing proves that the best log has every committed record. Marking this leader epoch as lossy tells the followers
  // that what they truncate may have been acknowledged.
  ElectionResult out = elect_first(input, equal_logs(input, kafka::best_log(candidates, input.reports)), unclean);
  out.state->lossy_epoch = out.state->leader_epoch;
  return out;
}

// No ISR member has stayed up.
ElectionResult elect_after_outage(const ElectionInput& input) {
  const BrokerId leader = input.current.leader;
  if (leader == kNoLeader) return elect_by_reports(input);

  // A leader that is shutting down still serves, and its followers may catch up.
  if (std::ranges::any_of(input.replicas, [&](const auto& r) { return r.id == leader && r.shutting_down; })) return {};

  // The ISR stays as it is, because any member may be the first to return.
  const std::vector<BrokerId> online = ids_where(input.replicas, &ElectionReplica::online);
  return {.state = with_leader(input, kNoLeader, input.current.isr),
          .recipients = online,
          .needs_reports = !online.empty()};
}

}  // namespace

ElectionResult elect_leader(ElectionKind kind, const ElectionInput& input) {
  const Replicas& replicas = input.replicas;
  // A replica has "stayed up" if the partition has a leader, and the replica is online and its broker has not
  // registered again since the state znode was written. Such an ISR member cannot have lost records in a restart, so it
  // has every committed one. The only replica of a partition counts as having stayed up unless it has lost its log.
  const std::vector<BrokerId> eligible =
      ids_where(replicas, [&](const auto& r) { return r.stayed_up && in_isr(input, r.id); });
  const auto is_eligible = [&](BrokerId id) { return std::ranges::count(eligible, id) > 0; };

  // Each kind has its own order of preference, its own new ISR and its own recipients.
  std::vector<BrokerId> isr = input.current.isr;
  std::vector<BrokerId> preference = ids_where(replicas, [](const auto&) { return true; });
  ElectionResult out;
  switch (kind) {
    case ElectionKind::kOffline:
      if (eligible.empty()) return elect_after_outage(input);
      // The leader has failed, or an ISR member has restarted. Only the members that stayed up remain in the ISR.
      out.recipients = ids_where(replicas, &ElectionReplica::online);
      preference.insert(preference.begin(), input.current.leader);  // if only a follower has restarted
      std::erase_if(isr, std::not_fn(is_eligible));
      break;
    case ElectionKind::kReassign:
      // A reassignment completes, and the leader is offline or is not among the target replicas.
      out.recipients = preference = input.target_replicas;
      break;
    case ElectionKind::kPreferred:
      // Only the preferred replica, which is the first of the assignment, may take over.
      out.recipients = preference;
      preference.resize(std::min<size_t>(preference.size(), 1));
      break;
    case ElectionKind::kControlledShutdown:
      // The leader is shutting down. It is not online and so not eligible, but must still learn that it no longer
      // leads.
      out.recipients = ids_where(replicas, [](const auto& r) { return r.online || r.shutting_down; });
      isr = zkdata::without(isr, ids_where(replicas, &ElectionReplica::shutting_down));
      break;
  }

  const auto leader = std::ranges::find_if(preference, is_eligible);
  if (leader != preference.end()) out.state = with_leader(input, *leader, std::move(isr));
  return out;
}

}  // namespace kz::broker
