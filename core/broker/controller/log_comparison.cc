// Elections that compare the replicas' logs: after an outage of all ISR members, and unclean elections.
// The controller handles other events while it waits for the reports. docs/internals/replication.md has the protocol.
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/base/completion_guard.h"
#include "core/broker/controller/controller.h"

namespace kz::broker {
namespace {

// A silent replica counts as absent after the election's wait, within these bounds.
constexpr Duration kLogReportTimeoutMin = ms(2000), kLogReportTimeoutMax = ms(10'000);
constexpr Duration kLogReportRetry = ms(250);

// Removes the partitions that need reports from `results`, and returns them.
std::vector<TopicPartition> take_needing_reports(PartitionErrors& results) {
  std::vector<TopicPartition> out;
  for (const auto& [tp, code] : results) {
    if (code == kNeedsLogReports) out.push_back(tp);
  }
  for (const TopicPartition& tp : out) results.erase(tp);
  return out;
}

// An election by reports puts all equal logs into the ISR. No AlterPartition follows that would complete a
// reassignment.
std::vector<TopicPartition> elected_by_reports(ControllerContext& context, const auto& reports) {
  std::vector<TopicPartition> out;
  for (const auto& [tp, collected] : reports) {
    const ControllerContext::Partition* p = context.partition(tp);
    if (p && p->leadership && p->leadership->leader >= 0) out.push_back(tp);
  }
  return out;
}

}  // namespace

void Controller::collect_log_reports(const std::vector<TopicPartition>& partitions, Duration delay, WithReports next) {
  executor_.after(delay, lifetime_.guard([this, epoch = context_.epoch, partitions, then = std::move(next)]() mutable {
    if (!active() || epoch != context_.epoch) return;
    request_log_reports(partitions, std::move(then));
  }));
}

void Controller::request_log_reports(const std::vector<TopicPartition>& partitions, WithReports next) {
  struct Collection {
    LogReports reports;
    size_t outstanding = 0;
    WithReports next;  // empty after the collection has ended
  };
  const auto collection = std::make_shared<Collection>();
  collection->next = std::move(next);
  std::map<BrokerId, std::set<TopicPartition>> queries;
  for (const TopicPartition& tp : partitions) {
    const ControllerContext::Partition* p = context_.partition(tp);
    if (!p || !p->leadership) continue;
    collection->reports[tp].partition_epoch = p->leadership->partition_epoch;
    collection->reports[tp].asked_ms = executor_.now().wall_ms;
    for (const BrokerId id : p->assignment.replicas) {
      // An offline replica may be an ISR member with the log of a deleted topic.
      if (!context_.live.contains(id) || context_.shutting_down.contains(id)) continue;
      collection->reports[tp].asked[id] = context_.live.at(id).epoch;
      if (channels_.contains(id)) queries[id].insert(tp);
    }
  }
  const auto finish = [this, alive = lifetime_.token(), epoch = context_.epoch, collection] {
    WithReports then = std::exchange(collection->next, nullptr);
    if (!then || alive.expired() || epoch != context_.epoch) return;
    enqueue({{}, [collection, run = std::move(then)]() mutable { return run(std::move(collection->reports)); }, true});
  };
  collection->outstanding = queries.size();
  const Duration wait =
      config_.leader_election_wait_ms < 0 ? kLogReportTimeoutMax : ms(config_.leader_election_wait_ms);
  executor_.after(queries.empty() ? Duration() : std::clamp(wait, kLogReportTimeoutMin, kLogReportTimeoutMax), finish);
  for (auto& [broker, asked] : queries) {
    BrokerChannel::ReportsDone done = [collection, finish, id = broker](const kafka::BrokerLogReports& received) {
      if (!collection->next) return;
      for (const auto& [tp, report] : received) {
        const auto wanted = collection->reports.find(tp);
        if (wanted != collection->reports.end()) wanted->second.replicas[id] = report;
      }
      if (--collection->outstanding == 0) finish();
    };
    channels_.at(broker)->query_log_ends(std::move(asked),
                                         guard_completion(executor_, lifetime_.token(), std::move(done), {}));
  }
}

Task<> Controller::elect_offline_partitions(std::vector<TopicPartition> partitions) {
  return elect_offline_partitions(std::move(partitions), {});
}

Task<> Controller::elect_offline_partitions(std::vector<TopicPartition> partitions, LogReports reports) {
  std::erase_if(partitions, [this](const TopicPartition& tp) {
    const ControllerContext::Partition* p = context_.partition(tp);
    return !p || p->state != PartitionState::kOffline || context_.queued_for_deletion(tp.topic);
  });
  PartitionErrors results = co_await elect_partitions(std::move(partitions), ElectionKind::kOffline, false, &reports);
  track_waits(results);
  co_await complete_reassignments(elected_by_reports(context_, reports));
  for (auto& [tp, code] : results) {  // a wait may have ended while the replicas were asked
    const ControllerContext::Partition* p = context_.partition(tp);
    const int64_t until_ms = p && p->leadership ? p->leadership->wait_until_ms.value_or(INT64_MAX) : INT64_MAX;
    if (reports.contains(tp) && reports.at(tp).asked_ms < until_ms && until_ms <= executor_.now().wall_ms)
      code = kNeedsLogReports;
  }
  std::vector<TopicPartition> pending = take_needing_reports(results);
  std::erase_if(pending, [this](const TopicPartition& tp) { return !context_.comparing.insert(tp).second; });
  if (pending.empty()) co_return;
  const bool failed = std::ranges::any_of(
      reports, [](const auto& entry) { return entry.second.replicas.size() < entry.second.asked.size(); });
  collect_log_reports(pending, failed ? kLogReportRetry : Duration(), [this, pending](LogReports collected) {
    for (const TopicPartition& tp : pending) context_.comparing.erase(tp);
    return elect_offline_partitions(pending, std::move(collected));
  });
}

void Controller::track_waits(const PartitionErrors& results) {
  std::vector<TopicPartition> begun;
  std::map<int64_t, std::vector<TopicPartition>> by_end;
  waits_.with([&](auto& waits) {
    for (const auto& [tp, code] : results) {
      const ControllerContext::Partition* p = context_.partition(tp);
      const std::optional<int64_t> until_ms = p && p->leadership ? p->leadership->wait_until_ms : std::nullopt;
      if (!until_ms) {
        waits.erase(tp);
      } else if (std::exchange(waits[tp], *until_ms) != *until_ms) {
        begun.push_back(tp);
        by_end[*until_ms].push_back(tp);
      }
    }
  });
  if (begun.empty()) return;
  std::vector<BrokerId> absent = context_.partition(begun.front())->assignment.replicas;
  std::erase_if(absent, [&](BrokerId id) { return context_.replica_online(id, begun.front()); });
  log_.warn(
      "{} partitions wait for replicas that may have newer records (first: {} for brokers [{}]). `kz status` shows "
      "for how long; kz.leader.election.wait.ms is {}",
      begun.size(), begun.front().text(), fmt::join(absent, ","), config_.leader_election_wait_ms);
  by_end.erase(INT64_MAX);
  for (auto& [until_ms, partitions] : by_end) elect_at(until_ms, std::move(partitions));
}

// The wall clock may be set while the timer runs, so it is checked every second.
void Controller::elect_at(int64_t wall_ms, std::vector<TopicPartition> partitions) {
  const int64_t now_ms = executor_.now().wall_ms;
  const int64_t wait_ms = config_.leader_election_wait_ms;
  if (now_ms >= wall_ms || (wait_ms >= 0 && wall_ms - now_ms > wait_ms)) {
    return enqueue({{}, [this, due = std::move(partitions)] { return elect_offline_partitions(due); }, true});
  }
  executor_.after(ms(std::min<int64_t>(wall_ms - now_ms, 1000)),
                  lifetime_.guard([this, wall_ms, later = std::move(partitions)]() mutable {
                    if (active()) elect_at(wall_ms, std::move(later));
                  }));
}

int64_t Controller::election_wait_ms(const TopicPartition& tp, Now now) const {
  return waits_.with([&](const auto& waits) -> int64_t {
    const auto until = waits.find(tp);
    if (until == waits.end() || !active()) return -1;
    return until->second == INT64_MAX ? INT64_MAX : std::max(until->second, now.wall_ms) - now.wall_ms;
  });
}

Task<> Controller::do_elect_leaders(RequestedElection request, LogReports reports) {
  if (!active()) {
    for (const TopicPartition& tp : request.partitions) request.results[tp] = kafka::ErrorCode::kNotController;
  } else {
    RequestedElections planned = plan_requested_elections(context_, request.partitions, request.all, request.unclean);
    const ElectionKind kind = request.unclean ? ElectionKind::kOffline : ElectionKind::kPreferred;
    PartitionErrors results = co_await elect_partitions(std::move(planned.partitions), kind, request.unclean, &reports);
    co_await complete_reassignments(elected_by_reports(context_, reports));
    request.partitions = take_needing_reports(results);
    request.all = false;
    request.results.merge(results);
    request.results.merge(planned.rejected);
    if (!request.partitions.empty()) {
      const std::vector<TopicPartition> pending = request.partitions;
      collect_log_reports(pending, {}, [this, rest = std::move(request)](LogReports collected) mutable {
        return do_elect_leaders(std::move(rest), std::move(collected));
      });
      co_return;
    }
  }
  post([d = std::move(request.done), r = std::move(request.results)]() mutable { d(std::move(r)); });
}

}  // namespace kz::broker
